"""Secrets are hidden in the forms that real configuration has, and settings that only speak of secrets are not."""

import time
from datetime import UTC, datetime
from random import Random
from string import ascii_letters, digits, punctuation

import pytest
from rigs.samples.fake_secrets import read_secrets

from bot.core.audit.redaction import redact_record
from bot.core.ledger import AuditRecord
from bot.core.masking import contains_secret, redact, redact_command, redact_json, redact_line, redact_value
from bot.core.people import Actor
from bot.core.plan import Place

PASSWORD = "Xk29fjq0Zr7w"  # pragma: allowlist secret

SETTINGS = """
DB_URL postgres://app:$(DB_PASSWORD)@db/app
DB_URL postgres://app:${PW}@db/app
DB_URL postgres://app:{{ .Values.pw }}@db/app
DB_URL postgres://app@db:5432/app?sslmode=require
DB_URL https://example.com:8443?from=bob@example.com
DB_URL jdbc:postgresql://db/shop?user=a&password=${PW}&ssl=true
CONN Server=db;Password=$(PW);Database=shop
MYSQL_DSN app:$(PW)@tcp(db:3306)/shop
auth-secret basic-auth
nginx.ingress.kubernetes.io/auth-secret basic-auth
nginx.ingress.kubernetes.io/auth-tls-secret shop/ca-2024
vault.hashicorp.com/agent-inject-secret-db database/creds/app
vault.hashicorp.com/agent-inject-token true
secret.reloader.stakater.com/reload db-login
checksum/secret ab12ab12ab12ab12ab12ab12ab12ab12
existingSecret db-login
imagePullSecret regcred
TLS_SECRET shop-tls
JWT_ISSUER https://auth.example.com
JWT_ALGORITHM RS256
JWT_LEEWAY 30s
JWT_PUBLIC_KEY MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8A
TOKEN_EXPIRY 3600
TOKEN_HEADER X-Auth-Token
TOKEN_ISSUER shop-auth-service
TOKEN_AUDIENCE shop-api
TOKEN_BUCKET uploads-2024
MAX_TOKEN 4096
REFRESH_TOKEN 30d
PASSWORD_MIN_LENGTH 12
PASSWORD_ENCODER argon2id
PASSWORD_RESET_URL https://example.com/reset
PASSWORD_HASH_ITERATIONS 100000
MYSQL_ALLOW_EMPTY_PASSWORD yes
MYSQL_RANDOM_ROOT_PASSWORD 1
AWS_SECRET_ID prod/shop/db
DB_SECRET arn:aws:secretsmanager:eu-west-1:123456789012:secret:db-Ab12Cd
GOOGLE_APPLICATION_CREDENTIALS /var/secrets/google/key.json
DB_PASSWORD_FILE /run/secrets/db
DB_PASSWORD $(OTHER)
DB_PASSWORD vault:secret/data/db#password
DB_PASSWORD <your password>
API_KEY CHANGE_ME
API_KEY YOUR_API_KEY
CACHE_KEY v2-9f8e7d6c5b4a
SORT_KEY created_at
ROUTING_KEY orders.v1.created
PWD /app
BYPASS everything
IMAGE registry.example.com/shop/token:1.2.3
COMMIT 9f8e7d6c5b4a39281706f5e4d3c2b1a098765432
"""

TEXTS = (
    "password: ${DB_PASSWORD}  # from the Secret",
    'password: "{{ .Values.password }}"',
    "db: {password: ${PW}, host: db}",
    "password:\n  secretKeyRef:\n    name: db\n",
    "password:\nhost: db\n",
    "secrets:\n  - db_password\n",
    "clientSecret: $dex.github.clientSecret",
    'token = os.environ["TOKEN"]',
    "TOKEN=$(cat /var/run/secrets/token)",
    'PGPASSWORD="$PW" psql -h db',
    "mysql -p$$MYSQL_ROOT_PASSWORD -e 'SELECT 1'",
    "mysql -u root -p shop",
    "<password>${env.PW}</password>",
    "<password></password>",
    "proxy_pass backend;",
    "passwd:         compat",
    "docker login --password-stdin registry.example.com",
    "psql --no-password shop",
    "token expired",
    "Password required",
    'password authentication failed for user "app"',
    'Secret "db-v2" not found',
    'MountVolume.SetUp failed for volume "api-token" : secret "api-token" not found',
    "Error: couldn't find key DB_PASSWORD in Secret shop/db2",
    'Back-off pulling image "registry.example.com/auth-token:a1b2c3d4e5"',
    "pod/auth-token-7d9f8b6c5d-x2k4p: Running",
    "Created pod: reset-password-7d9f8b6c5d-x2k4p",
)


@pytest.mark.parametrize("row", read_secrets(), ids=lambda row: row.key)
def test_a_made_up_secret_is_hidden_and_stays_hidden(row):
    masked = redact_value(row.key, row.text)

    assert not row.is_visible_in(masked)
    assert redact_json({row.key: row.text}) == {row.key: masked}
    assert not contains_secret(row.key, masked)


@pytest.mark.parametrize("setting", SETTINGS.strip().splitlines())
def test_a_setting_that_is_no_secret_is_shown(setting):
    name, _, value = setting.partition(" ")

    assert redact_value(name, value) == value
    assert redact(f"{name}={value}") == f"{name}={value}"


@pytest.mark.parametrize("text", TEXTS)
def test_a_text_without_a_secret_is_shown(text):
    assert redact(text) == text


@pytest.mark.parametrize(
    "form",
    [
        "jdbc:postgresql://db/shop?user=a&password=§&ssl=true",
        "Server=db;Password=§;Database=shop",
        "app:§@tcp(db:3306)/shop",
        "smtp:\n  password: >\n    §\n    §\n  port: 25\n",
        "smtp:\r\n  password: §\r\n  port: 25\r\n",
        "<db><password>§</password><user>app</user></db>",
        "credentials:\n  user: app\n  db: §\n  mail: §\nhost: db",
        "requirepass §\nport 6379",
        "İİİ token=$(X) password=§ user=app",
    ],
)
def test_only_the_secret_is_hidden(form):
    assert redact(form.replace("§", PASSWORD)) == form.replace("§", "***")


@pytest.mark.parametrize("command", ["redis-cli -a § ping", "redis-server --requirepass §", "sshpass -p § ssh db"])
def test_a_password_in_the_words_of_a_command_is_hidden(command):
    assert redact_command(command.replace("§", PASSWORD).split()) == command.replace("§", "***")


def test_a_number_is_hidden_only_as_a_password():
    assert redact_json({"pin": 4821, "token": 3600, "password": True}) == {
        "pin": "***",
        "token": 3600,
        "password": True,
    }


def test_a_secret_that_is_longer_than_what_is_judged_is_hidden_to_its_end():
    assert redact(f'set password="{PASSWORD * 200} {PASSWORD}"') == "set password=***"


@pytest.mark.parametrize(
    "piece",
    [
        *(
            "key",
            "key ",
            "a password=$(",
            "a token='",
            "<password>",
            "<password ",
            "password:\n",
            "password:\n ",
            "pw ",
        ),
        *("eyJ", "eyJ-", "sk-", "$2a$", "://a:", "://a:{{", "mysql ", "curl -u ", "a:@tcp(", "{a,token:{", " ", "\n"),
    ],
)
def test_ten_times_the_text_takes_about_ten_times_as_long(piece):
    def measure(size):
        started = time.process_time()
        redact(piece * (size // len(piece)))
        return time.process_time() - started

    assert measure(20_000) < 30 * measure(2_000) + 0.1


@pytest.mark.parametrize(
    "line",
    [
        "deploy reset-password 3f9a2c1d",
        "deploy auth-token registry.example.com/auth-token:3f9a2c1d77ab",
        "env unset myapp DB_PASSWORD S3_BUCKET",
        "env unset myapp DB_PASSWORD in dev2",
        "env set myapp DB_PASSWORD= LOG_LEVEL=debug",
        "secret set myapp-secrets DB_PASSWORD in prod",
        "config get myapp db.password",
        "logs myapp --grep 'invalid password'",
        "lock myapp --reason “rotating the password”",
        "get pods -l app=token-service",
        "show secret/db-password",
    ],
)
def test_a_line_without_a_secret_stays_as_it_was_typed(line):
    assert redact_line(line) == line


def test_an_audit_record_of_an_earlier_version_is_shown_without_its_secret():
    line, diff = f"env set myapp PGPASSWORD={PASSWORD} in prod", ("configmap/db", f"+ PGPASSWORD: {PASSWORD}")
    at, detail = datetime(2026, 1, 1, tzinfo=UTC), f"myapp has PGPASSWORD={PASSWORD}"

    audit_record = redact_record(
        AuditRecord(at, "DONE", "", Actor("a", "a"), "", line, Place("prod", "shop"), detail, diff=diff)
    )

    assert (audit_record.line, audit_record.detail) == (
        "env set myapp PGPASSWORD=*** in prod",
        "myapp has PGPASSWORD=***",
    )
    assert audit_record.diff == ("configmap/db", "+ PGPASSWORD: ***")


def test_a_generated_password_is_hardly_ever_taken_for_a_reference():
    generator = Random(1)  # noqa: S311 - the same at every run
    passwords = ["".join(generator.choices(ascii_letters + digits + punctuation, k=16)) for _ in range(5_000)]

    unmasked = [password for password in passwords if not contains_secret("DB_PASSWORD", password)]

    assert len(unmasked) <= 5, unmasked
