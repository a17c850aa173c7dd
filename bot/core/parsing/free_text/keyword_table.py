"""The keywords by which a sentence leads to a command."""

from typing import Final

# A line, and its keywords. `{app}` is a fact of the sentence, `{number2}` the second of its kind, `?` makes a part
# optional. `a+b` needs both words, `a|b` either. Endings do not count. Of two equal matches the earlier row wins.
TABLE: Final = """
logs {app} --previous: log+crash|prev|previous|dead|died|before
logs {app} --since={span}? --tail={number}?: log line tail output print exception stacktrace traceback trace error
config undo {app}: CONFIG+undo|revert|rollback|restore|back CONFIG+undo|revert|rollback|restore|back+change|roll
rollout undo {app} --to-revision={revision}: undo revert rollback back
undo {app} --to={version}?: undo revert reverse rollback restore downgrade back+roll|take|go|put|switch|to
deploy {app} {version}: deploy ship release update upgrade bump push put roll install switch move get run hotfix
promote {app} --from={cluster} --cluster={cluster2}: promote copy move push ship same release deploy sync
promote {app} --from={source} --cluster={cluster}: promote
image pin {app}: pin pin+image|digest
apply: yaml|manifest+apply|deploy|upload|paste
delete pod/{pod}: delete kill remove evict restart bounce nuke
rollout restart {app}: restart reboot bounce recycle cycle kick redeploy refresh
autoscale {app} --min={number} --max={number2} --cpu={percent}?: autoscale autoscaler hpa between
autoscale {app} --min={min}? --max={max} --cpu={percent}?: autoscale autoscaler hpa min max
autoscale {app} --min={min} --cpu={percent}?: autoscale autoscaler hpa min
autoscale {app} --cpu={percent}: autoscale|autoscaler|hpa|target+cpu
scale {app} {number} --more: more|add|extra|another|additional by+up|increase|raise
scale {app} {number} --fewer: fewer|less|remove by+down|decrease|reduce|lower
scale {app} {number}: scale replica copies instance pod increase decrease reduce raise lower bump
rollout pause {app}: pause halt|stop|hold|abort|cancel+rollout|deploy|deployment|release
rollout resume {app}: resume unpause continue
env set {app} {variable}: set change add update env variable
env unset {app} {key}: remove unset delete drop
config set {app} {setting}: set change add update config
config unset {app} {property}: remove unset delete drop
config edit {app} {property}?: edit CONFIG+edit|change|update|modify
secret set {name} {key}: set change update rotate add replace new
secret unset {name} {key}: remove unset delete drop
secret keys {name}: key secret
expand {name} {size}: expand grow resize increase extend bump bigger larger volume disk pvc
uncordon {name}: uncordon schedulable node|worker+back
cordon {name} --reason={rest}?: cordon unschedulable stop|no+schedule
help cancel: drain+stop|cancel|abort
drain {name} --reason={rest}?: drain evacuate node|worker+empty|evict|maintenance
job run {job}: run trigger start kick rerun
job suspend {job}: suspend pause disable stop
job resume {job}: resume unsuspend enable unpause
resources {app} cpu={span}/{span2}: cpu+request+limit
resources {app} memory={size}/{size2}: memory+request+limit
resources {app} cpu=/{span}: cpu+limit
resources {app} cpu={span}: cpu+set|request|give|raise|bump
resources {app} memory=/{size}: memory|ram|mem+limit
resources {app} memory={size}: memory ram mem
unsilence {app}?: unmute unsilence unsnooze silence|mute+end|lift|remove|cancel|stop
silence {id}? {span} --app={app}?: mute snooze silence quiet suppress ignore shut+up stop+alert|page
ack {app} --reason={rest}?: ACK
ack {id} --reason={rest}?: ACK
approve {id}: approve lgtm ok accept ship+it look+good sign+off
deny {id} --reason={rest}?: deny reject decline refuse veto
confirm {id}: confirm yes go+ahead
cancel {id}: cancel withdraw abort drop
review {id}: review
unfreeze {id}: unfreeze thaw freeze+lift|end|remove|cancel
approvals {id}: request approval show detail
why {id}: why what explain alert
unlock {app} --to={person}: lock+hand|give|pass|transfer
unlock {app}: unlock lock+release|remove|lift|drop|free done+with
lock {app} --for={span}? --reason={rest}?: lock reserve claim block
freeze --for={span} --reason={rest}?: freeze block|stop|no+deploy|change|deployment
freeze --until={time} --zone={zone}? --reason={rest}?: freeze+until|till block|stop|no+deploy|change|deployment
freeze --from={time} --until={time2} --zone={zone}? --weekly: freeze+every|weekly|week
freeze --from={time} --until={time2} --zone={zone}?: freeze
alerts off: alert|notification+off|disable|stop|unsubscribe
alerts here critical --mention={person}?: critical+alert|notification+SEND critical+notify|only
alerts here --mention={person}?: alert|notification+SEND alert+turn+on notify
digest stop: digest|report|summary+stop|off|disable|cancel|unsubscribe
digest pause {span}?: digest|report|summary+pause|skip|snooze|mute
digest resume: digest|report|summary+resume|unpause|restart
digest schedule {days}? {time} {zone}? --app={app}?: every schedule send post digest report summary
digests: digest|report|summary+schedule|next|list|which|when
check exempt {app} {name} --until={date}: exempt waive ignore exception
check unexempt {app} {name}: unexempt exemption|exception+remove|revoke|drop|end
check fix {app} disruption-budget: add|create|fix+pdb|budget
check fix {app} {name}?: fix|autofix+finding|check|practice|security|seccomp harden
check --only=memory-limit: no|missing|without+memory+limit
check --only=readiness-probe: no|missing|without+probe
check --only=disruption-budget: no|missing|without+pdb|budget
approvals --review: glass|emergency+review|unreviewed unreviewed
locks: lock freeze frozen unfreeze reserve block
approvals: approval approve approver wait request review sign+off
audit {span}? {app}? {person}? --csv: csv|export|spreadsheet csv|export|spreadsheet+audit|log|trail
audit {span}? {app}? {person}: do done activity change deploy action
audit {span}? {app}?: audit audit+log|trail denied refuse glass emergency activity
config diff {app} --with={cluster2}: CONFIG+drift|diff|differ|different|compare|vs|same
config diff {app} --with={cluster}: CONFIG+drift|diff|differ|different|compare|vs|same
config diff {app}: CONFIG+change|diff
nodes: kubernetes|k8s|kubelet+version
versions {app}?: version tag build differ difference different diff drift compare vs behind same sync
why {app}: who|when+change|deploy|approve|touch|restart|scale|update|release|ship|push
rollout history {app}: history revision earlier|older|previous|past+version|release|deploy
changes {app}? {span}?: change deploy release ship push happen timeline went+out
check {app}?: PRACTICES
top nodes: node|machine|cluster+full|busy|capacity|usage|load|cpu|memory|room|utilization capacity
vpa {app}: recommend recommendation rightsize oversize overprovision
resources {app}: limit resource cpu|memory+limit|request
top {app}? --by=memory: memory|mem|ram+most|biggest|top|hog|eat|consumer|highest
top {app}?: cpu memory mem ram usage load hog eat leak consume throttle
hpa {app}: autoscale autoscaler hpa scale replica max
env get {app}: env var variable
config get {app} {property}: enable disable value set what
config get {app}: config configuration configure configmap setting property flag log+level
images {app}?: image sha
events {app}? --warnings: warning warning+event
events {app}?: event
pods {app}?: pod container instance restart pending evict
show node/{name}: node worker
nodes: node machine worker
get ingress: url hostname domain ingress address link
get services: port endpoint ip
get persistentvolumeclaims: volume disk storage pvc
get cronjobs: cron cronjob job
get resourcequotas: quota
alerts: alert alarm firing incident page outage
can: permission right allow access
whoami: role identity
digest {app}? --week: weekly+digest|report|summary
rollout status {app}: status rollout progress finish done complete through yet stuck ready live
why {app}: TROUBLE
digest --also={cluster2}?: TROUBLE digest health healthy summary overview report
app {app}: own owner about detail info
help: help command bot+can|do
apps: app application service everything workload
"""

GROUPS: Final = {
    "TROUBLE": "why wrong broke broken break crash crashloop crashloopbackoff imagepullbackoff oom oomkill fail down "
    "dead die dying slow latency hang timeout time+out flap unhealthy 5xx 500s 502s 503s 504s problem issue trouble "
    "fire wtf",
    "PRACTICES": "check scan practice score secure security compliance compliant lint probe risk readiness "
    "production+ready missing|without+limit",
    "ACK": "ack acknowledge look+into take+care|alert im|it+on got+it mine",
    "CONFIG": "config|configuration|configmap|setting",
    "SEND": "enable|subscribe|send|post|route|channel|here",
}
"""Keywords that several rows share."""

SUBJECTS: Final = {
    "scale": "run deploy update",
    "autoscale": "raise lower set",
    "resources": "set raise bump give",
    "rollout restart": "rolling",
    "env set": "var",
    "env unset": "var variable",
    "cordon": "mark",
    "uncordon": "put",
    "review": "mark",
    "approve": "request",
    "deny": "request",
    "cancel": "request",
    "freeze": "next",
    "alerts here": "ping",
    "alerts off": "post",
    "digest schedule": "health",
    "digest stop": "daily weekly",
}
"""Words that lead to no command, and say nothing more than the command does."""
