"""Which addresses are Slack's own, for each address of the Web API."""

import pytest

from bot.slack.hosts import SlackHosts
from bot.slack.manifest import build_create_app_url

SLACK, GOVERNMENT, PROXY = "https://slack.com/api/", "https://slack-gov.com/api/", "http://proxy.example:8080/api/"


@pytest.mark.parametrize(
    ("api_url", "address", "is_own"),
    [
        (SLACK, "https://hooks.slack.com/commands/1", True),
        (SLACK, "https://files-origin.slack.com/files-pri/1", True),
        (SLACK, "https://hooks.slack-gov.com/commands/1", False),
        (SLACK, "https://notslack.com/commands/1", False),
        (SLACK, "https://files.slack.com.example/1", False),
        (GOVERNMENT, "https://hooks.slack-gov.com/commands/1", True),
        (GOVERNMENT, "https://files.slack-gov.com/files-pri/1", True),
        ("https://acme.slack-gov.com/api/", "https://files.slack-gov.com/files-pri/1", True),
        (GOVERNMENT, "https://files.slack.com/files-pri/1", False),
        (GOVERNMENT, "http://files.slack-gov.com/files-pri/1", False),
        (PROXY, "https://hooks.slack.com/commands/1", True),
        (PROXY, "http://proxy.example:8080/files/1", True),
        (PROXY, "http://proxy.example/files/1", False),
    ],
)
def test_hosts_follow_the_address_of_the_api(api_url: str, address: str, is_own: bool) -> None:
    assert (address in SlackHosts(api_url)) is is_own


def test_link_that_creates_the_app_leads_to_govslack() -> None:
    assert build_create_app_url({}, GOVERNMENT).startswith("https://api.slack-gov.com/apps?")
