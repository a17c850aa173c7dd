"""The steps that `steersman init` leaves to a person, with commands that can be pasted as they are."""

import re
import shlex
from collections.abc import Iterator, Sequence
from importlib import metadata
from pathlib import Path

from bot.cli.init_questions import EXAMPLE_IMAGE, Hosting
from bot.core.policy.rules import ClusterRule
from bot.core.text.suggest import join_names
from bot.policyfile.first_policy import Team
from bot.rbac.login import name_login_secret
from bot.rbac.manifests import Account


def name_token_file(cluster: ClusterRule) -> str:
    return f"{_name_stem(cluster)}.token"


def name_rights_file(cluster: ClusterRule) -> str:
    return f"rights-{_name_stem(cluster)}.yaml"


def _name_stem(cluster: ClusterRule) -> str:
    return re.sub(r"[^\w.-]", "-", cluster.name)


def list_steps(folder: Path, team: Team, hosting: Hosting, app_link: str, command: str) -> Iterator[str]:
    """List the lines to print. Commands are indented."""
    yield f"\nThe files are in {folder.absolute()}. Its .gitignore keeps the secret ones out of Git.\n"
    yield "1. Give the bot its login and its rights on each cluster, as an administrator:"
    yield f"     cd {shlex.quote(str(folder.absolute()))}"
    for cluster in team.clusters:
        yield from (f"     {line}" for line in _list_login_commands(cluster))
    yield "2. Make the app in Slack with this link, and install it to the workspace:"
    yield f"     {app_link}"
    yield "3. Copy its two tokens into .env, which says where they are. In your channel, type `/invite @steersman`."
    yield "4. Check everything:"
    yield "     steersman doctor"
    yield "5. Start the bot on this machine:"
    yield "     steersman run"
    yield from _list_helm_steps(team.clusters, hosting)
    yield f"6. Type `{command}` in the channel."
    if team.has_sole_approver:
        yield (
            f"\nNote: {team.approvers[0].name} is the only approver, and so changes production without a second "
            "person. To end that, add an approver in policy.yaml and remove the line `exempt`."
        )


def describe_local_clusters(names: Sequence[str]) -> str:
    return (
        f"\nNote: a pod cannot reach {join_names(names)} at the loopback address in the file kubeconfig. "
        "Before you use Helm, put an address there that the pod can reach."
    )


def _list_login_commands(cluster: ClusterRule) -> Iterator[str]:
    kubectl = f"kubectl --context {shlex.quote(cluster.context_name)}"
    secret = f"secret/{name_login_secret(Account())} --namespace {Account().namespace}"
    yield f"{kubectl} apply -f login.yaml -f {name_rights_file(cluster)}"
    yield f"{kubectl} wait {secret} --for=jsonpath='{{.data.token}}'"
    yield f"{kubectl} get {secret} -o go-template='{{{{.data.token | base64decode}}}}' > {name_token_file(cluster)}"


def _list_helm_steps(clusters: Sequence[ClusterRule], hosting: Hosting) -> Iterator[str]:
    context, namespace = shlex.quote(hosting.cluster.context_name), f"--namespace {Account().namespace}"
    kubectl = f"kubectl --context {context} {namespace}"
    image = f"{hosting.repository}:{hosting.tag or metadata.version('steersman')}"
    yield f"   Or run it on {hosting.cluster.name} with Helm, but never in both places at once."
    if hosting.repository == EXAMPLE_IMAGE:
        yield f"   Replace {EXAMPLE_IMAGE} with the name of your image, below and in values.yaml."
    if not hosting.digest:
        yield "   If the image is not in the registry yet, build it in a checkout of Steersman's repository:"
        yield f"     docker build --file deploy/Dockerfile --tag {image} ."
        yield f"     docker push {image}"
    yield "   In the bot's folder:"
    option = " --kubeconfig kubeconfig" if len(clusters) > 1 else ""
    yield f"     steersman secret{option} | {kubectl} apply --server-side --force-conflicts -f -"
    yield (
        f'     helm upgrade --install steersman "$(steersman chart)" --kube-context {context} {namespace} '
        "--values values.yaml --set-file policy=policy.yaml"
    )
    yield f"     {kubectl} rollout status deployment/steersman"
    yield f"     {kubectl} exec deployment/steersman -- steersman doctor"
