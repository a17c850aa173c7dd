"""The words of a sentence that belong to no command. Synonyms and keywords are declared with their commands."""

from typing import Final


def _split_phrases(text: str) -> frozenset[str]:
    return frozenset(" ".join(phrase.split()) for phrase in text.split(","))


POLITE_WORDS: Final = _split_phrases(
    """please, pls, plz, plss, thanks, thx, ty, cheers, asap, quickly, urgent, urgently, now, hey, hi, hello, yo,
    so, just, bot, steersman, again, everyone, team, folks, guys, real quick, quick, sorry, um, uh, and, then,
    oops, ugh, hmm, actually"""
)
"""Words around a command that say nothing about it."""

OPENERS: Final = _split_phrases(
    """can you, could you, would you, will you, can u, could u, can we, could we, can i see, can i get, can i have,
    could i see, could i get, may i see, i want to, i need to, we need to, we want to, i want, i need, i would like to,
    i'd like to, id like to, let me, let me see, let's, lets, help me, tell me, give me, show me, how do i, how can i,
    how do we, how to, i have to, need to, want to, time to, go ahead and, do you know, any idea, can someone,
    could someone, how can we"""
)
"""How a request begins when people speak to a person. What follows is the command."""

FILLER_WORDS: Final = _split_phrases(
    """a, an, the, my, our, this, that, these, of, for, with, me, us, it, its, there, app, application, service,
    cluster, namespace, ns, env, environment, version, tag, replica, replicas, instance, instances, copies, pod,
    pods, back, up, down, out, here, some, new, latest, ok, okay, give, since, i, you, u, we, please,
    pls"""
)
"""Words that may stand between a command and its names."""

UNDO_FILLERS: Final = _split_phrases(
    "previous, last, change, deploy, deployment, release, update, upgrade, rollout, one"
)
"""Words that say to an undo what it does anyway: `undo my last deploy of myapp`."""

QUERY_FILLERS: Final = _split_phrases(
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

CONDITIONS: Final = _split_phrases("if, when, unless, once, after, before, until, every, later, tomorrow, tonight")
"""Words that begin a time or a condition. They explain a refusal, and never become a name or a reason."""

NEGATIONS: Final = _split_phrases("not, never, dont, shouldnt, except, but")
"""Words that never become the reason of a change."""

CHANGE_FILLERS: Final = _split_phrases("want, need, make, do, get, all, one, as, over, onto, nvm")
"""More words that a change may hold beside its keywords."""

POSSESSIVES: Final = _split_phrases("my, mine")
"""Words that limit an undo to the requester's own change."""

DEPLOY_WORDS: Final = _split_phrases("deploy, deployment, release, upgrade")
"""Words that limit an undo to a new image."""

MODAL_WORDS: Final = _split_phrases("can, could, would, will, should, shall, may, how")
"""A sentence that begins with one of these words asks about a change."""

_APP_VERBS: Final = _split_phrases(
    "restart, reboot, bounce, revert, rollback, scale, lock, unlock, mute, snooze, unmute"
)
VERB_OBJECTS: Final = dict.fromkeys(_APP_VERBS, "app") | {"freeze": "cluster"}
"""What the word after each of these verbs names, even if there is no such thing."""

QUESTION_WORDS: Final = _split_phrases(
    "what, whats, which, who, whos, why, when, where, is, are, was, were, did, does, has, any"
)
"""A sentence that begins with one of these words asks for facts, not for a change."""

SMALL_WORDS: Final = _split_phrases(
    "as, at, by, from, over, past, most, anyone, anybody, someone, anything, something, active, find, seems, looks"
)
"""More words that a question may hold beside its keywords."""

WEAK_VERBS: Final = _split_phrases(
    """get, show, list, see, check, give, display, view, describe, find, read, is, are, did, has, how is, how are,
    how's, hows"""
)
"""Verbs that mean little when another command follows: `show me the logs of myapp`."""
