"""Secrets that their own form or their place in an address or command gives away, whatever their name is.

Every repetition is bounded or consumes what it scans, so that matching stays linear on a megabyte of settings.
"""

import re
from collections.abc import Iterator
from typing import Final, TypeAlias

from bot.core.masking.values import is_placeholder, is_secret

TextSpan: TypeAlias = tuple[int, int]

_PRIVATE_KEY: Final = re.compile(
    r"-----BEGIN [A-Z0-9 ]{0,30}PRIVATE KEY[A-Z ]{0,10}-----.*?(?:-----END [A-Z0-9 ]{0,50}-----|\Z)", re.DOTALL
)
_TOKENS: Final = (
    r"eyJ[\w-]{8,}+\.[\w-]{8,}+(?:\.[\w-]*)?",  # JSON web tokens
    r"gh[pousr]_[A-Za-z0-9]{30,}|github_pat_\w{40,}|gl(?:pat|dt|rt|ptt|cbt|oas|agent)-[\w.-]{20,}",
    r"xox[abeoprs]-\d[\w-]{10,}|xapp-\d-[\w-]{10,}",  # Slack
    r"(?:AKIA|ASIA)[A-Z0-9]{16}\b|AIza[\w-]{35}|GOCSPX-[\w-]{20,}|ya29\.[\w.-]{30,}|do[opr]_v1_[a-f0-9]{64}",  # clouds
    r"[sr]k_(?:live|test)_[A-Za-z0-9]{16,}|whsec_[A-Za-z0-9+/]{24,}|shp(?:at|ca|pa|ss)_[a-f0-9]{32}",  # payments
    r"sk-(?=[\w-]{0,40}[A-Z])[\w-]{32,}|hf_[A-Za-z0-9]{30,}|dapi[a-f0-9]{32}",  # models
    r"npm_[A-Za-z0-9]{36}|pypi-AgE[\w-]{50,}|dckr_(?:pat|oat)_[\w-]{20,}|AKCp[A-Za-z0-9]{60,}",  # registries
    r"SG\.[\w-]{22}\.[\w-]{43}|xkeysib-[\w-]{64,}",  # mail
    r"hv[sbr]\.[\w-]{24,}|dp\.(?:pt|st)\.[\w.-]{40,}|AGE-SECRET-KEY-1[A-Z0-9]{58}|tskey-[a-z]+-[\w-]{20,}",  # vaults
    r"glsa_\w{32,}|glc_[\w+/=]{32,}|sntry[su]_[\w+/=]{40,}|NRAK-[A-Z0-9]{27}|PMAK-[a-f0-9-]{59}|lin_api_\w{40}|ATATT3[\w=-]{40,}",
    r"\$(?:2[abxy]|apr1|argon2id?|[156y])\$[\w./$=,+]{20,}",  # hashes of passwords
)
_TOKEN: Final = re.compile(rf"(?<![\w-])(?:{'|'.join(_TOKENS)})", re.ASCII)
_LONG_WORD: Final = re.compile(r"[\w./$=,+-]{16}", re.ASCII)

_WORD: Final = r"""["']?(?P<value>(?<=")[^"\n]{1,200}|(?<=')[^'\n]{1,200}|[^\s"';]{1,500})"""
_OPTIONS: Final = r"\b[^\n|;&]{0,200}?\s"
_PORT: Final = r"""(?:\d{1,5}|(?i:port)|%[ds])[/?#,;"']"""
# Any character of a password that is not escaped, up to the next address, the query or the end of a quoted text.
_UNESCAPED: Final = r"""(?:(?!://|\?\w{1,40}=[^=@]|["'][,:;>)\]}])\S)"""
# A text is searched for a pattern only if its lower-case form has the mark. Most are never compiled.
_PLACES: Final = (
    (
        "://",
        r"""://[^/\s:"'\[]{0,200}:(?!\d{1,5}(?:[?#,"']|;\w{1,40}=))"""
        r"""(?P<value>(?:\{\{[^{}]{1,99}\}\}|[^/\s"]){1,500})@(?!sha256:)""",
    ),
    ("://", rf"""://[^/\s:@"'\[]{{0,200}}:(?!{_PORT})(?P<value>{_UNESCAPED}{{1,500}})@(?!sha256:)"""),
    # Base64 that begins like a port and a path.
    ("://", r"(?<!http)(?<!https)://[\w-]{0,200}:(?P<value>\d{1,5}/(?=[a-z\d+/]{0,99}[A-Z])[A-Za-z\d+/=]{6,200})@\w"),
    ("://", r"://(?P<value>[A-Za-z0-9]{32,200})@"),
    ("@tcp(", r"(?<=\w):(?P<value>[^\s:]{1,200})@tcp\("),
    ("@unix(", r"(?<=\w):(?P<value>[^\s:]{1,200})@unix\("),
    ("jdbc:oracle", r"jdbc:oracle:\w{1,9}:\w{1,99}/(?P<value>[^\s@]{1,200})@"),
    ("sqlplus", r"""\bsqlplus (?:-\w{1,9} ){0,4}["']?\w{1,99}/(?P<value>[^\s@]{1,200})"""),
    ("loginmodule", r"""\buser_[\w.-]{1,99}=\\?"(?P<value>[^"\\\n]{1,200})"""),  # Kafka's JAAS
    ("x-honeycomb-team", r"(?i:x-honeycomb-team)[=:] ?(?P<value>\w{8,200})"),
    ("hooks.slack", r"hooks\.slack\.com/\w{1,20}/\w{1,20}/\w{1,20}/(?P<value>[\w/]{16,})"),
    ("/webhooks/", r"/api/webhooks/\d{1,30}/(?P<value>[\w-]{30,})"),
    ("incomingwebhook", r"/IncomingWebhook/(?P<value>[\w/-]{30,})"),
    (":aa", r"(?<=\d{8}):(?P<value>AA[\w-]{33})"),  # Telegram
    ("bearer", r"(?i:\bbearer) {1,9}(?P<value>[\w.~+/=-]{16,})"),
    ("authorization", r"""(?i:authorization["':= ]{1,9}(?:basic|token|apikey)) (?P<value>[\w.~+/=-]{8,})"""),
    ("bearer", r"""(?i:authorization[\\"':=, ]{1,9}bearer) (?=[a-z]{0,15}[A-Z\d])(?P<value>[\w.~+/=-]{6,})"""),
    ("identified ", rf"(?i:identified (?:with \w{{1,40}} )?by) (?=[\"']){_WORD}"),
    ("mysql", rf"\bmysql(?:dump|admin)?{_OPTIONS}-p{_WORD}"),
    ("mariadb", rf"\bmariadb{_OPTIONS}-p{_WORD}"),
    ("redis-cli", rf"\bredis-cli{_OPTIONS}-a {_WORD}"),
    (" -p ", rf"\b(?:sshpass|(?:docker|podman|registry) login|mongo(?:sh|dump|restore)? -){_OPTIONS}-p {_WORD}"),
    (" -p", rf"\b(?:sqlcmd|bcp|osql|mosquitto_[ps]ub){_OPTIONS}-P ?(?!-){_WORD}"),
    (" -w ", rf"\bldap(?:search|add|modify|delete|passwd|whoami){_OPTIONS}-w {_WORD}"),
    ("rabbitmqctl", rf"\brabbitmqctl{_OPTIONS}(?:add_user|change_password|authenticate_user) \S{{1,99}} {_WORD}"),
    ("mc ", rf"\bmc{_OPTIONS}(?:alias set|host add) (?:--\S{{1,40}} ){{0,3}}(?:\S{{1,200}} ){{3}}(?!-){_WORD}"),
    ("mc admin", rf"\bmc admin user add (?:\S{{1,200}} ){{2}}{_WORD}"),
    (
        "htpasswd -",
        rf"\bhtpasswd -(?=\w{{0,5}}b)(?:\w{{0,5}}n\w{{0,5}}|[^\Wn]{{1,6}} [^\s-]\S{{0,200}}) \w{{1,99}} {_WORD}",
    ),
    ("curl", rf"""\bcurl{_OPTIONS}(?:-u|--user)[ =]?["']?[^\s:]{{1,99}}:{_WORD}"""),
    (" pass:", rf"-pass(?:in|out|word)? pass:{_WORD}"),
    ("stats auth", rf"\bstats auth [^\s:]{{1,99}}:{_WORD}"),
    ("auth-pass", rf"\bsentinel auth-pass \S{{1,99}} {_WORD}"),
    (" >", rf"^[ \t]{{0,40}}user \S{{1,99}} (?:on|off) [^\n>]{{0,200}}>{_WORD}"),  # Redis
    ('"md5', r'"(?P<value>md5[0-9a-f]{32})"'),  # PgBouncer
    ('" "', r'^[ \t]{0,40}"[\w.@-]{1,63}" "(?=[^"\s]{0,200}\d)(?=[^"\s]{0,200}[A-Za-z])(?P<value>[^"\s]{6,300})"\r?$'),
    (
        ":",
        r"^[A-Za-z*][\w.*-]{0,99}:(?:[56]\d{3}|\*):[\w*-]{1,63}:[A-Za-z*][\w*-]{0,62}:(?P<value>\S{1,200})$",
    ),  # .pgpass
)


def find_secret_patterns(text: str, lowered: str) -> Iterator[TextSpan]:
    """Yield where a text has private keys, well-known tokens, and passwords in addresses and commands."""
    if "-----begin" in lowered:
        yield from (match.span() for match in _PRIVATE_KEY.finditer(text))
    if _LONG_WORD.search(text):
        yield from (match.span() for match in _TOKEN.finditer(text) if "xxxxxx" not in match[0].lower())
    for mark, pattern in _PLACES:
        if mark in lowered:
            for match in re.finditer(pattern, text, re.MULTILINE):
                value = match["value"]
                if not is_placeholder(value) or is_secret("password", value):  # a reference may have a default
                    yield match.span("value")
