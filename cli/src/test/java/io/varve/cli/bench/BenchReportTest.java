// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Throughput;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import org.junit.jupiter.api.Test;

class BenchReportTest {
    @Test
    void shouldWriteAnUnknownCostAsNull() {
        var cost = new CpuMeter.Cost(OptionalDouble.of(1.5), OptionalDouble.empty());
        var report = new BenchReport(new Throughput(4, 1 << 20, 2), 0, 1, Optional.empty(), cost, Map.of("size", 9));

        assertThat(report.asJson()).isEqualTo("""
                {
                  "setting" : {
                    "size" : 9
                  },
                  "records" : 4,
                  "bytes" : 1048576,
                  "seconds" : 2.0,
                  "recordsPerSecond" : 2.0,
                  "mebibytesPerSecond" : 0.5,
                  "errors" : 0,
                  "retries" : 1,
                  "cpuSecondsPerGigabyte" : {
                    "client" : 1.5,
                    "nodes" : null
                  }
                }""");
    }
}
