"""`make words` shows what users read, and nothing that only programmers do."""

from scripts.user_sentences import find_sentences, list_all_sentences


def test_the_list_holds_replies_help_and_messages_of_the_command_line() -> None:
    sentences = "\n".join(list_all_sentences())

    assert "  Change the number of replicas.\n" in sentences
    assert "  {name} already has {pluralize(current_replicas, 'replica')}\n" in sentences
    assert len(sentences.splitlines()) > 1000


def test_a_comment_for_programmers_and_a_pattern_are_left_out() -> None:
    source = '''"""A module of some words."""

def run(name):
    """Run it by its name."""
    return re.compile(r"[a-z]+ and [0-9]"), f"{name} runs now."
'''

    assert [text for _, text in find_sentences(source)] == ["{name} runs now."]
