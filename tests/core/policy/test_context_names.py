"""Short cluster names for the contexts that cloud tools write."""

import pytest

from bot.core.policy.context_names import shorten_contexts

EKS = "arn:aws:eks:eu-west-1:123456789012:cluster/shop"


@pytest.mark.parametrize(
    ("context", "name"),
    [
        (EKS, "shop"),
        ("arn:aws-us-gov:eks:us-gov-west-1:123456789012:cluster/Pay_1", "Pay_1"),
        ("gke_shop-dev_europe-west1-b_main", "main"),
        ("dave@example.com@shop.eu-west-1.eksctl.io", "shop"),
        ("admin@prod", "admin@prod"),
        ("My Dev", "My-Dev"),
    ],
)
def test_context_is_shortened_to_its_cluster(context: str, name: str) -> None:
    assert shorten_contexts([context]) == {context: name}


@pytest.mark.parametrize(
    ("other", "names"),
    [
        (EKS.replace("eu-west", "us-east"), ["shop-eu-west-1", "shop-us-east-1"]),
        (EKS.replace("123456789012", "210987654321"), ["shop-123456789012", "shop-210987654321"]),
        ("shop", ["shop-eu-west-1", "shop"]),
    ],
)
def test_contexts_of_clusters_with_one_name_stay_apart(other: str, names: list[str]) -> None:
    assert list(shorten_contexts([EKS, other]).values()) == names
