"""Which servers are Slack's own. Only those get the bot token, or what is posted to a response URL."""

from dataclasses import dataclass
from typing import Final

from yarl import URL

_COMMERCIAL_DOMAIN: Final = "slack.com"
_GOVERNMENT_DOMAIN: Final = "slack-gov.com"
_HTTPS_PORT: Final = 443


@dataclass(frozen=True, slots=True)
class SlackHosts:
    """The servers that belong to the Web API at `api_url`: that one, and those of its Slack over HTTPS."""

    api_url: str

    @property
    def domain(self) -> str:
        """GovSlack's where the API is there. Any other address is Slack itself, or a proxy for it."""
        return _GOVERNMENT_DOMAIN if _is_within(URL(self.api_url), _GOVERNMENT_DOMAIN) else _COMMERCIAL_DOMAIN

    def __contains__(self, address: str) -> bool:
        try:
            url = URL(address)
            if url.origin() == URL(self.api_url).origin():
                return True
            return url.scheme == "https" and url.port == _HTTPS_PORT and _is_within(url, self.domain)
        except ValueError:
            return False


def _is_within(url: URL, domain: str) -> bool:
    return f".{url.raw_host}".endswith(f".{domain}")
