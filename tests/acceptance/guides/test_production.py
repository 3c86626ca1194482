"""Follows the production guides on one machine: a secured cluster, a job queue, a backup, and its restore into a new cluster."""

import os
import shlex
import subprocess

from nodes import BIN
from pages import COMPILERS, DOCS, blocks

# The replacements that the guides prescribe for a rehearsal.
REHEARSAL = {
    "ssh n1.example.com sudo ": "",
    'sudo install -m 600 -o "$USER"': "cp",
    "/var/lib/goqueue": "n1",
    "s3://example-backups/goqueue": "file://$PWD/store",
    "--set tiering.region=eu-central-1 --set tiering.credentials-file=s3-credentials": "",
    **{f"n{number}.example.com": f"127.0.0.{number}" for number in (1, 2, 3)},
}


def code(guide, language="sh"):
    return blocks((DOCS / f"operate/{guide}.md").read_text(encoding="utf-8"), language)


def rehearse(*commands):
    script = "".join(commands)
    for server, local in REHEARSAL.items():
        script = script.replace(server, local)
    return script


def test_rehearsal_restores_the_jobs_of_a_secured_cluster(tmp_path, tmp_path_factory):
    applications = ""
    for language, compiler in COMPILERS.items():
        command = compiler(tmp_path_factory.mktemp(language), {"mailer": code("authentication", language)[0]})["mailer"]
        applications += shlex.join(map(str, command)) + "\n"
    start = code("servers")[-1]
    backup, drill, restore, _ = code("backup")
    script = f"""
        ip link set lo up
        {start}
        {rehearse(*code("authentication"), applications, *code("permissions"), *code("tenants"), *code("monitoring"), backup, drill)}
        goqueue topic create emails.dlq
        goqueue dlq redrive emails --key-file support.key
        goqueue dlq list --key-file mailer.key >../listed
        set +e
        {rehearse(drill).replace("$PWD/store", "$PWD/missing")}
        echo $? >../failed-drill
        set -e
        kill $(jobs -p); wait; rm -r n1 n2 n3
        {start[start.index("for i") :]}
        {rehearse(restore)}
        goqueue consume emails --group emails --max 3 --key-file mailer.key >../restored
    """
    (tmp_path / "repository").mkdir()
    (tmp_path / "repository/deploy").symlink_to(DOCS.parent / "deploy")

    # The network namespace has the default ports free, and the process namespace ends the nodes.
    subprocess.run(
        ["unshare", "--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child", "bash", "-exo", "pipefail", "-c", script],
        cwd=tmp_path / "repository",
        env=os.environ | {"PATH": f"{BIN}:{os.environ['PATH']}", "GOQUEUE_CLI_CONFIG": str(tmp_path / "contexts.yaml")},
        timeout=600,
        check=True,
    )

    assert (tmp_path / "restored").read_text() == "welcome\n" * 3
    assert "unknown (permission denied)" in (tmp_path / "listed").read_text()
    assert (tmp_path / "failed-drill").read_text() == "1\n"
