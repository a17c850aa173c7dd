"""Secrets are hidden where a file keeps them apart from their name, and in addresses that do not escape them."""

import time

import pytest

from bot.core.masking import contains_secret, redact, redact_json, redact_line

MADE_UP = "Qz08xKw9pLm"  # pragma: allowlist secret
ADDRESS = "postgres://app:§@db:5432/shop"  # pragma: allowlist secret

FORMS = (
    "env:\n- value: §\n  name: API_TOKEN\n- value: debug\n  name: LOG_LEVEL\n",
    "env:\n  - value: debug\n    name: LOG_LEVEL\n  - value: §\r\n    type: text\r\n    name: 'API_TOKEN'\r\n",
    "- name: LOG_LEVEL\n  value: debug\n- name: API_TOKEN\n  type: text\n  value: §\n- value: info\n",
    "- value: |\n    §\n  name: API_TOKEN\n",
    "env: [{value: §, name: API_TOKEN}, {value: debug, name: LOG_LEVEL}]",
    "args:\n  - --password\n  - §\n  - --verbose\n",
    "args: [--api-token, §, --verbose]",
    "api_keys: [§, §]\nport: 80",
    "passwords = [\n  §,\n  §,\n]\nport = 80",
    'password = """\n§\n"""\nport = 80',
    "password = '''§\n§'''\nport = 80",
    "ssl.keystore.password=\\\n    §\nport=80",
    "ssl.keystore.password = §\\\n    §\nport=80",
    "basic.auth.user.info=§\nbasic.auth.credentials.source=USER_INFO",
    "SetEnv DB_PASSWORD §",
    "sqlplus -s app/§@db:1521/shop",
    'PlainLoginModule required\n  user_admin="§";',
    "HEADERS=x-honeycomb-team=§",
    "Authorization: Bearer §",
    "sqlcmd -S db -U sa -P § -Q 'SELECT 1'",
    "ldapsearch -x -D cn=admin -w § -b dc=shop",
    "rabbitmqctl add_user app §",
    "rabbitmqctl -n rabbit change_password app §",
    "mc alias set store http://minio:9000 admin §",
    "htpasswd -bc /etc/users admin §",
    '"app" "§"\n"admin" "§"\n',
)
QUOTED_FORMS = (
    '{\n  "password": {\n    "sensitive": true,\n    "value": §\n  }\n}',
    '[{\n  "value": §,\n  "name": "API_TOKEN"\n}]',
    '{"api_keys": [§, §]}',
    '<add value=§ key="Password"/>',
    'args:\n- "--password"\n- §\n',
    "set $api_token §;",
    "location / { proxy_set_header X-Api-Key §; }",
    "fastcgi_param DB_PASSWORD §;",
)


@pytest.mark.parametrize("form", FORMS + QUOTED_FORMS)
def test_a_secret_in_a_file_is_hidden_and_nothing_else(form):
    value = f'"{MADE_UP}"' if form in QUOTED_FORMS else MADE_UP
    masked = form.replace("§", "***")

    assert redact(form.replace("§", value)) == masked
    assert redact(masked) == masked


@pytest.mark.parametrize(
    "value", ["Qz90/xKw9", "/Qz90xK", "Qz90xK/", "a/b+c/d==", "a@b/c#d?e", "12/xKw9pLm", 'a"b/c', "a:b/c", "a'b/[c"]
)
def test_password_in_an_address_is_hidden_whatever_it_contains(value):
    assert redact(ADDRESS.replace("§", value)) == ADDRESS.replace("§", "***")


@pytest.mark.parametrize(
    "word",
    [
        f"DB_URL={ADDRESS.replace('§', 'Qz90/xKw9')}",
        f"DB_URL={ADDRESS.replace('app:§', 'app@server:Qz90xKw9')}",
        f"SCHEMA_REGISTRY_BASIC_AUTH_USER_INFO=svc:{MADE_UP}",
        f"API_KEYS=[{MADE_UP}, {MADE_UP}]",
        f"FIRST_PASS={MADE_UP}",
        "DB_PASS=forward",
    ],
)
def test_a_typed_secret_is_redacted(word):
    assert redact_line(f"env set web '{word}'") == f"env set web {word.partition('=')[0]}=***"


@pytest.mark.parametrize(
    "text",
    [
        "PASS_THROUGH=all",
        "FIRST_PASS=forward",
        "SSL_PASS_THROUGH=backend",
        "LOW_PASS_FILTER=butterworth",
        "DB_PASSWORD=%env(DB_PW)%",
        "DB_PASSWORD=%env(resolve:DB_PW)%",
        "DB_PASSWORD=%database.password%",
        "URL=https://example.com:8443/users/@bob",
        "URL=http://web:${PORT}/@vite/client",
        "URL=http://[::1]:80/a@b",
        "URL=ssh://git@example.com:shop/web@v1",
        "URL=oci://registry:5000/shop/web@sha256:ab12",
        "URL=postgres://app:$(PW)@db/shop?user=a@b",
        'A=["http://web:http/","bob@example.com"]',
        "A=args:\n- --password\n- --verbose\n- serve\n",
        "A=secrets: [db_password, api_token]",
        "A=\nset $api_token $http_x_token;\nproxy_set_header Authorization $http_authorization;",
        "A=\n- name: LOG_LEVEL\n  value: debug\n- name: API_TOKEN\n  valueFrom: {}\n- value: info\n  name: MODE",
    ],
)
def test_text_that_only_resembles_a_secret_is_shown(text):
    name, _, value = text.partition("=")

    assert not contains_secret(name, value)
    assert redact(text) == text


@pytest.mark.parametrize(
    "form", ["db: {password: {value: §}}", '{"password": {"value": "§"}}', '  "password": {"value": "§"},']
)
def test_a_value_in_braces_after_a_secret_name_is_hidden(form):
    assert MADE_UP not in redact(form.replace("§", MADE_UP))


def test_a_list_or_a_value_below_a_secret_name_is_hidden_in_an_object():
    masked = redact_json({"apiKeys": [MADE_UP], "pin": {"value": "4821"}, "keys": ["name"]})

    assert masked == {"apiKeys": ["***"], "pin": {"value": "***"}, "keys": ["name"]}


@pytest.mark.parametrize(
    "piece",
    ["key=[", "key=[a,", "key='''\n", "key=\\\n", "key={", "  name: pw\n", "value: a, name: pw ", "://a:/", "- --pw\n"],
)
def test_ten_times_the_file_takes_about_ten_times_as_long(piece):
    def measure(size):
        started = time.process_time()
        redact(piece * (size // len(piece)))
        return time.process_time() - started

    assert measure(20_000) < 30 * measure(2_000) + 0.1


@pytest.mark.parametrize(
    "form",
    [
        'PASSWORD = os.getenv("DB_PASSWORD", "§")',
        'PASSWORD = os.environ.get("DB", "§")',
        'connect(os.getenv("DB_PASSWORD", "§"))',
        'SECRET_KEY = env("SECRET_KEY", default="§")',
        "password: process.env.DB_PASSWORD || '§'",
        'password: <%= ENV.fetch("DB_PASSWORD") { "§" } %>',
        "'password' => env('DB_PASSWORD', '§'),",
        'password: {{ .Values.pw | default "§" }}',
    ],
)
def test_default_of_a_lookup_is_hidden(form: str) -> None:
    assert redact(form.replace("§", MADE_UP)) == form.replace("§", "***")


@pytest.mark.parametrize(
    "text",
    [
        'PASSWORD = os.getenv("DB_PASSWORD", "")',
        'PASSWORD_FILE = os.getenv("PASSWORD_FILE", "/run/db")',
        'connect(password, os.getenv("DB_HOST", "localhost"))',
        "password = ${?DB_PW}",
    ],
)
def test_default_of_a_lookup_that_is_no_secret_is_shown(text: str) -> None:
    assert redact(text) == text
