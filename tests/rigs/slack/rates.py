"""Relaxed Slack rate limits, for tests that send hundreds of messages but do not test the limits."""

from contextlib import AbstractContextManager
from functools import partial
from unittest.mock import patch

from bot.slack.send import poster
from bot.slack.send.rate_limits import RateLimits


def relax_rate_limits() -> AbstractContextManager[object]:
    """Until it is left, posters of this process wait for no turn."""
    return patch.object(
        poster, "RateLimits", partial(RateLimits, post_every=0.01, edit_every=0.01, ephemeral_every=0.0)
    )
