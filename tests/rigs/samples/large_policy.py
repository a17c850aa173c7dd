"""The policy of a large company."""


def make_large_policy(people: int) -> str:
    """Return a policy of the people `U0`, `U1` and so on, in which all but the first may deploy."""
    people_yaml = "".join(f"  U{n}: {{name: person{n}, user: person{n}@example.com}}\n" for n in range(people))
    return (
        f"version: 1\nname: large\nclusters:\n  dev: {{environment: development}}\npeople:\n{people_yaml}"
        f"groups:\n  engineers: [{', '.join(f'U{n}' for n in range(1, people))}]\n"
        "roles:\n  deployer: {commands: [reads, deploy]}\n"
        "grants:\n  - {groups: [engineers], role: deployer, clusters: [dev], namespaces: [shop]}\n"
    )
