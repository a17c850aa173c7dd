"""The embedded cluster refuses as a real API server does (`tests/realcluster/test_admission.py` asks one)."""

import pytest
from rigs.clusters.apiserver import ApiClient
from rigs.controlplane.api import build_manifest_path
from rigs.samples.refused_manifests import REFUSED, RefusedManifest, load_parts


@pytest.mark.parametrize("case", REFUSED, ids=[case.title for case in REFUSED])
async def test_a_wrong_field_is_refused_in_the_words_of_a_real_server(api: ApiClient, case: RefusedManifest) -> None:
    api_response = await api.post(
        f"{build_manifest_path(case.manifest)}?dryRun=All&fieldValidation=Strict", case.manifest
    )

    assert api_response.code in {400, 422}
    assert api_response.body["message"].endswith(f": {case.why}")


@pytest.mark.parametrize("kind", load_parts("shop"))
async def test_corrected_manifest_is_accepted(api: ApiClient, kind: str) -> None:
    manifest = load_parts("shop")[kind]

    api_response = await api.post(f"{build_manifest_path(manifest)}?dryRun=All&fieldValidation=Strict", manifest)

    assert api_response.code == 201
