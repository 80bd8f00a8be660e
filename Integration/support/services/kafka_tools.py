"""Apache Kafka's own command-line tools."""

import pathlib
import subprocess

from ..cluster import clean_environment

# A JVM that lives for seconds gains nothing from its optimizing compiler.
LIGHT_JVM = {"KAFKA_HEAP_OPTS": "-Xmx256M", "KAFKA_JVM_PERFORMANCE_OPTS": "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"}


class KafkaTools:
    def __init__(self, home):
        self.home = pathlib.Path(home)

    def run(self, name, *words, text=None, expected=0, limit=180):
        """Runs bin/NAME.sh and returns its output. The test fails if the exit code is not the expected one."""
        process = self.finish(self.start(name, *words), text, limit)
        output = process.stdout_text + process.stderr_text
        assert process.returncode == expected, f"{name} {' '.join(map(str, words))} ended with {process.returncode}:\n{output}"
        return output

    def start(self, name, *words):
        """Starts a tool in the background, for `finish`. Several JVMs together start as fast as one."""
        environment = clean_environment(**LIGHT_JVM)
        return subprocess.Popen(
            [self.home / "bin" / f"{name}.sh", *map(str, words)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env=environment,
        )

    def finish(self, process, text=None, limit=180):
        try:
            process.stdout_text, process.stderr_text = process.communicate(text, timeout=limit)
        except subprocess.TimeoutExpired:
            process.kill()
            process.communicate()
            raise
        return process
