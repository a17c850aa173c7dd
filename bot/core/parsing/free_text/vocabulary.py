"""The words that people use beside the commands' own names, and the command that each of them means."""

from collections.abc import Mapping
from typing import Final


def _phrases(text: str) -> frozenset[str]:
    return frozenset(" ".join(phrase.split()) for phrase in text.split(","))


POLITE: Final = _phrases(
    """please, pls, plz, plss, thanks, thx, ty, cheers, asap, quickly, urgent, urgently, now, hey, hi, hello, yo,
    so, just, bot, steersman, again, everyone, team, folks, guys, real quick, quick, sorry, um, uh, and, then,
    oops, ugh, hmm, actually"""
)
"""Words around a command that say nothing about it."""

OPENERS: Final = _phrases(
    """can you, could you, would you, will you, can u, could u, can we, could we, can i see, can i get, can i have,
    could i see, could i get, may i see, i want to, i need to, we need to, we want to, i want, i need, i would like to,
    i'd like to, id like to, let me, let me see, let's, lets, help me, tell me, give me, show me, how do i, how can i,
    how do we, how to, i have to, need to, want to, time to, go ahead and, do you know, any idea, can someone,
    could someone, how can we"""
)
"""How a request begins when people speak to a person. What follows is the command."""

NOISE: Final = _phrases(
    """a, an, the, my, our, this, that, these, of, for, with, me, us, it, its, there, app, application, service,
    cluster, namespace, ns, env, environment, version, tag, replica, replicas, instance, instances, copies, pod,
    pods, back, up, down, out, here, some, new, latest, ok, okay, give, since, i, you, u, we, please,
    pls"""
)
"""Words that may stand between a command and its names."""

EARLIER: Final = _phrases("previous, last, change, deploy, deployment, release, update, upgrade, rollout, one")
"""Words that say to an undo what it does anyway: `undo my last deploy of myapp`."""

ASIDE: Final = _phrases(
    """is, are, was, does, do, did, has, have, been, be, can, still, really, so, then, right, ok, okay, fine, healthy,
    alive, running, ready, working, work, green, red, good, well, broken, failing, crashing, crashed, dead, slow,
    stuck, restarting, unhealthy, bad, not, happened, happening, going, today, current, currently, doing, any, last,
    recent, what, whats, what's, which, who, how, all, full, list, status, state, isn't, isnt, starting, start,
    pending, and, get, got, see, show, give, check, one, responding, much, many, using, use, down, up, again,
    keeps, keep, behind, deployed, live, serving, run, runs, here,
    yesterday, recently, restart, restarted, restarts, crash, crashes, fail, failed, fails, die, died, stopped,
    deploy"""
)
"""Words that a question may hold besides; a change that holds one of them is not understood."""

CONDITIONS: Final = _phrases("if, when, unless, once, after, before, until, every, later, tomorrow, tonight")
"""Words that begin a time or a condition. They explain a refusal, and never become a name or a reason."""

NEGATIONS: Final = _phrases("not, never, dont, shouldnt, except, but")
"""Words that never become the reason of a change."""

WISHING: Final = _phrases("want, need, make, do, get, all, one, as, over, onto, nvm")
"""More words that a change may hold beside its keywords."""

OWN: Final = _phrases("my, mine")
"""Words that limit an undo to the requester's own change."""

DEPLOYS: Final = _phrases("deploy, deployment, release, upgrade")
"""Words that limit an undo to a new image."""

ASKING: Final = _phrases("can, could, would, will, should, shall, may, how")
"""A sentence that begins with one of these words asks about a change."""

_APP_VERBS: Final = _phrases("restart, reboot, bounce, revert, rollback, scale, lock, unlock, mute, snooze, unmute")
VERB_OBJECTS: Final = dict.fromkeys(_APP_VERBS, "app") | {"freeze": "cluster"}
"""What the word after each of these verbs names, even if there is no such thing."""

QUESTIONS: Final = _phrases("what, whats, which, who, whos, why, when, where, is, are, was, were, did, does, has, any")
"""A sentence that begins with one of these words asks for facts, not for a change."""

SMALL_WORDS: Final = _phrases(
    "as, at, by, from, over, past, most, anyone, anybody, someone, anything, something, active, find, seems, looks"
)
"""More words that a question may hold beside its keywords."""

WEAK: Final = _phrases(
    """get, show, list, see, check, give, display, view, describe, find, read, is, are, did, has, how is, how are,
    how's, hows"""
)
"""Verbs that mean little when another command follows: `show me the logs of myapp`."""

_MEANT: Final = """
undo: revert, roll back, rollback, go back, take back, unship, undeploy, back out
deploy: update, upgrade, release, roll out, push, install, bump, put
rollout restart: reboot, bounce, recycle, redeploy, reload, kick
scale: scale up, scale down, scale out, scale in, resize
scale: replicas, copies
scale --more: add
scale --fewer: remove
rollout pause: pause
rollout pause | lock: hold
rollout resume: resume, unpause, continue
scale 0 | rollout pause: stop, shut down, turn off, halt
rollout resume | rollout restart | scale 1: start, turn on
rollout restart | scale 0: kill
env set: set env, set an environment variable, set a variable
resources: set resources
config set: set config
why: what is wrong, whats wrong, what's wrong, wrong with, why is, why does, why did, why are, what happened
why: what's up with, whats up with, diagnose, debug, troubleshoot, investigate, root cause, explain
why: who changed, who deployed, who broke, who touched, who restarted, who scaled, whats going on, what's going on
rollout status: is, are, did, has, how is, hows, how's, how are, health, check, check if, check whether, state
locks: show active freezes, show active locks
logs: get logs, get log, log, tail, output, stdout, errors, error log, error logs
rollout history: previous deployments, previous releases, past deployments, deploy history, deployment history
rollout history: revisions, past versions, previous versions, old versions
app: where is, open
config diff: compare config, compare settings, compare configuration
versions: version drift, compare versions, compare dev and prod, compare prod and dev, compare clusters
versions: which version, what version, version, compare, what version is, which version is
images: which image, what image, image
top: usage, memory, cpu, ram, load, metrics
pods: containers, instances, pod, po, which pods
hpa: replicas, autoscaler, how many replicas, how many pods
env get: variables, env vars, environment variables, envs
config get: settings, configuration, configmap
events: event
events --warnings: warnings, warning events
audit: audit log, audit logs, audit trail
get resourcequotas: show resource quotas
digest: whats broken, what is broken, what's broken, anything broken, broken, everything ok, all ok, everything fine
digest: any problems, any issues, problems, issues, whats down, what is down, what's down, overview, summary, report
digest: unhealthy apps, broken apps, failing apps
digest: status of the cluster, how is the cluster, is the cluster healthy, how is everything, how are we doing
alerts: incidents, incident, outage, alarms, whats firing, firing
digest: whats failing, what is failing, what's failing, what is wrong, whats wrong, what's wrong, unhealthy
get ns: namespaces, which namespaces
get svc: services
apps: what is deployed, whats deployed, what's deployed
apps: applications, what is running, what's running, whats running, deployments, list
changes: what changed, whats changed, what's changed, whats new, recent changes
nodes: machines, node, cluster-info
can: what can i do, what am i allowed to do
can: can i, am i allowed to, may i, can-i
who-can: who can, who may, who is allowed to, who has rights to, who has permission to
whoami: who am i, my roles, my rights, my permissions
approvals: do i need to approve, show request, show approval
approvals: approve, deny, pending approvals, waiting approvals, what waits for me, requests, pending
pods: pending pods, restarts
check: production ready, ready for production
top nodes: how full are the nodes
logs --previous: crashed logs, crash logs, previous logs, prev logs
locks: who locked, freezes
help: list commands, show commands, commands, what can you do, what do you do, man, halp
"""


def _synonyms(text: str) -> dict[str, tuple[tuple[str, ...], ...]]:
    found: dict[str, tuple[tuple[str, ...], ...]] = {}
    for row in text.strip().splitlines():
        lines, _, phrases = row.partition(": ")
        for phrase in _phrases(phrases):
            found[phrase] = (*found.get(phrase, ()), tuple(lines.split(" | ")))
    return found


SYNONYMS: Final[Mapping[str, tuple[tuple[str, ...], ...]]] = _synonyms(_MEANT)
"""Each phrase with the commands that it may mean: the first that fits, and of those in one row the person chooses."""
