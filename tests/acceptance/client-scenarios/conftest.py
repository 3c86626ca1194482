import sys
from itertools import count

import pytest
from processes import Process


@pytest.fixture
def start(tmp_path):
    processes, numbers = [], count()

    def start(*command):
        processes.append(Process(command, tmp_path / f"{next(numbers)}.log"))
        return processes[-1]

    yield start
    for process in processes:
        process.crash()
        print(process.args, process.log.read_text()[-1500:], file=sys.stderr)
