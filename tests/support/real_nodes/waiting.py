# SPDX-License-Identifier: GPL-3.0-or-later
"""Polls until a condition holds."""

import time


def poll(read, is_done, seconds, interval_s=0.1):
    """Returns the first result that `is_done` accepts, or the last one when the time is over."""
    deadline = time.monotonic() + seconds
    while not is_done(result := read()) and time.monotonic() < deadline:
        time.sleep(interval_s)
    return result


def wait_until(condition, what, seconds=300, interval_s=0.25):
    """Returns the first true result of `condition`. The default time is enough to recover from any fault."""
    if not (result := poll(condition, bool, seconds, interval_s)):
        raise TimeoutError(f"waited {seconds} s until {what}")
    return result


def wait_briefly(condition, what, seconds=90):
    """Waits like wait_until(), but polls more often and gives up earlier."""
    return wait_until(condition, what, seconds, interval_s=0.1)


def wait_for(read, expected=True):
    """Fails the test unless `read` returns the expected value within two minutes."""
    actual = poll(read, lambda result: result == expected, 120)
    assert actual == expected, f"{actual!r:.1000} did not become {expected!r:.1000}"
