// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.proto.v1.ListQuotasResponse;
import io.varve.proto.v1.Quota;
import org.junit.jupiter.api.Test;

class QuotaSetTest {

    @Test
    void shouldReadNumbersWithOrWithoutTheirUnitAndNameTheFormOtherwise() {
        assertThat(new QuotaSet.Percentage().convert(" 2.5 %")).isEqualTo(2.5);
        assertThat(new QuotaSet.Percentage().convert("None")).isZero();
        assertThat(new QuotaSet.PartitionRate().convert(".5/S")).isEqualTo(0.5);
        assertThatThrownBy(() -> new QuotaSet.PartitionRate().convert("-1")).hasMessageContaining("such as 20");
    }

    @Test
    void shouldPrintAClientIdAsText() {
        Quota quota = Quota.newBuilder()
                .setPrincipal("User:ann")
                .setClientId("a\nb")
                .setRequestPercentage(20)
                .build();

        assertThat(QuotaSet.summary(quota)).isEqualTo("quota of ann with client id a\\nb at each node: requests 20%");
        assertThat(QuotaList.table(
                                ListQuotasResponse.newBuilder().addQuotas(quota).build())
                        .render())
                .containsPattern("ann +none +none +20% +none +a\\\\nb");
    }
}
