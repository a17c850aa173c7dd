"""What the name of a variable, setting or flag says about its value."""

import re
from enum import Enum, auto
from functools import lru_cache
from typing import Final


class NameClass(Enum):
    """What a name promises."""

    NOTHING = auto()
    """`LOG_LEVEL`, `secretName`, `TOKEN_EXPIRY`."""
    MAYBE = auto()
    """`ROUTING_KEY`, `HASH_SALT`: a secret if the value looks generated."""
    OBJECT = auto()
    """`existingSecret`, `TLS_SECRET`: the name of a Secret, unless the value cannot be one."""
    TOKEN = auto()
    """`API_KEY`, `clientSecret`: a secret, unless the value is a small number or a sentence."""
    PASSWORD = auto()
    """`PGPASSWORD`, `PIN`: chosen by a person, so words and numbers count too."""


def _read_words(text: str) -> frozenset[str]:
    return frozenset(text.split())


STEM: Final = re.compile("pass|pw|secret|token|key|cred|jwt|auth|pin|psk|salt|pepper|sig|cookie")
"""Every name that promises anything has one of these in its lower-case form."""

_LONGEST: Final = 200
_WORDS: Final = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+")
_PASSWORD: Final = re.compile(
    r"\w*(?:passwords?|passwd|passphrase|passcode|pwd)|pw|pin|pincode|masterauth"
    r"|(?:require|store|key|db|pg|ssh|smtp|admin|root|user|bind)(?:pass|pw)|pass"
)
_TOKEN: Final = re.compile(r"\w*(?:secret|token)|credentials?|creds|jwt|psk")
_KEY: Final = re.compile(r"(?:api|access|private|encryption|signing|secret|master|license|preshared|hmac)key")
_MAYBE: Final = re.compile(r"\w*(?:keys?|secrets|tokens)|auth|authorization|salt|pepper|sig|signature|cookie")
_SWITCHES: Final = _read_words("no skip ask use enable disable allow has show hide max min num automount")
_PUBLIC: Final = _read_words("public pub publishable site cache idempotency partition gpg host checksum")
_OBJECTS: Final = _read_words("existing tls ssl cert certs certificate ca pull credentials creds password config k")
_PROXIES: Final = _read_words("proxy_pass fastcgi_pass uwsgi_pass scgi_pass grpc_pass memcached_pass")
# Beside these, "pass" is a round or a verb.
_BEFORE_ROUND: Final = _read_words(
    "first second third last final single multi one two forward backward render compiler high low band by must"
)
_AFTER_VERB: Final = _read_words("through thru rate ratio fail threshold mark score grade percent percentage headers")
# After the secret word, these say which secret it is or how it is written.
_QUALIFIERS: Final = _read_words(
    "value data string base b hex hash plain old new current previous primary secondary default prod production "
    "staging dev test txt json yaml yml properties env conf ini toml xml pem"
)
# After the secret word, these make the setting one about a secret.
_METADATA_WORDS: Final = _read_words(
    "name names ref refs path file files dir directory location mount volume url uri endpoint host port address "
    "type types kind format class method mode scheme strategy provider backend source store storage engine driver "
    "cache bucket profile "
    "manager service server region project namespace arn version label selector annotation prefix suffix "
    "header field param parameter attribute claim claims property column table var variable command cmd stdin helper "
    "issuer audience subject scope scopes realm user username email role "
    "ttl seconds minutes hours days expiry expiration expires lifetime lifespan validity age timeout interval duration "
    "length len size count limit min max "
    "rounds iterations attempts history cost strength complexity policy pattern regex rules "
    "algorithm alg algo encoder encoding encryption hasher hashing cipher checksum digest fingerprint sha "
    "enabled disabled required reset rotation refresh change authentication auth login "
    "template message text prompt hint title description error status html sh py js lua sql md tmpl tpl"
)


def is_secret_name(name: str) -> bool:
    """Return whether a name suggests a secret value: DB_PASSWORD, apiKey and jwt.secret do, secretName does not."""
    return classify_name(name) in (NameClass.TOKEN, NameClass.PASSWORD)


def classify_name(name: str) -> NameClass:
    """Return what a name promises. Its last word about secrets decides, together with the words after it."""
    name = name[-_LONGEST:]
    return _classify_words(name) if STEM.search(name.lower()) else NameClass.NOTHING


@lru_cache(maxsize=2048)
def _classify_words(name: str) -> NameClass:
    prefix, _, base_name = name.rpartition("/")
    words = [word.lower() for word in _WORDS.findall(base_name)]
    if not words or words[0] in _SWITCHES or base_name in _PROXIES or "checksum" in name.lower():
        return NameClass.NOTHING
    if "".join(words).endswith("basicauthuserinfo"):  # Kafka's `user:password`
        return NameClass.PASSWORD
    name_classes = list(map(_classify_word, ["", *words], words, [*words[1:], ""]))
    secret_indexes = [
        at for at, name_class in enumerate(name_classes) if name_class in (NameClass.TOKEN, NameClass.PASSWORD)
    ]
    if not secret_indexes:
        last = next((at for at in reversed(range(len(words))) if words[at] not in _QUALIFIERS), 0)
        return name_classes[last] if _PUBLIC.isdisjoint(words) else NameClass.NOTHING
    at = secret_indexes[-1]
    if after := [word for word in words[at + 1 :] if word not in _QUALIFIERS]:
        name_class = _classify_suffix(words[at], name_classes[at], after)
        return (
            NameClass.OBJECT
            if name_class is NameClass.TOKEN and words[at] == "secret" and "." in prefix
            else name_class
        )
    # An annotation such as `nginx.ingress.kubernetes.io/auth-secret` names a Secret.
    names_object = "." in prefix or base_name.endswith("auth-secret") or (at > 0 and words[at - 1] in _OBJECTS)
    return NameClass.OBJECT if words[at] == "secret" and names_object else name_classes[at]


def _classify_word(before: str, word: str, after: str) -> NameClass:
    if word == "pass" and (before in _BEFORE_ROUND or after in _AFTER_VERB):
        return NameClass.MAYBE
    if _PASSWORD.fullmatch(word):
        return NameClass.PASSWORD
    if _TOKEN.fullmatch(word) or _KEY.fullmatch(word) or _KEY.fullmatch(before + word):
        return NameClass.TOKEN
    return NameClass.MAYBE if _MAYBE.fullmatch(word) else NameClass.NOTHING


def _classify_suffix(word: str, name_class: NameClass, after: list[str]) -> NameClass:
    """Judge a name that goes on after its secret word: `DB_PASSWORD_REPLICA`, `TOKEN_ISSUER`, `VAULT_SECRET_ID`."""
    if after[-1] in ("id", "key") and "public" not in after:
        return NameClass.MAYBE
    if after[-1] in _METADATA_WORDS or "public" in after:
        return NameClass.NOTHING
    chosen = name_class is NameClass.PASSWORD or (
        len(after) == 1 and word not in ("token", "jwt")
    )  # tokens are generated
    return name_class if chosen and _METADATA_WORDS.isdisjoint(after) else NameClass.MAYBE
