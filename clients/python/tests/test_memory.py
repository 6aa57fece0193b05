"""The memory that a call needs."""

import tracemalloc


def test_a_short_answer_needs_no_buffer_for_the_longest(client, name):
    tracemalloc.start()
    try:
        assert client.records.get(name) is None
        assert tracemalloc.get_traced_memory()[1] < 16 << 20
    finally:
        tracemalloc.stop()
