// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.protobuf;

import static io.varve.schemas.protobuf.Protos.LEGACY;
import static io.varve.schemas.protobuf.Protos.ORDER;
import static io.varve.schemas.protobuf.Protos.ORDER_JSON;
import static io.varve.schemas.protobuf.Protos.assertRefused;
import static io.varve.schemas.protobuf.Protos.first;
import static io.varve.schemas.protobuf.Protos.indexed;
import static io.varve.schemas.protobuf.Protos.parse;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TypeRegistry;
import com.google.protobuf.util.JsonFormat;
import io.varve.schemas.format.JsonText;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProtobufRecordsTest {
    private final ProtobufSchema order = parse(ORDER);

    @Test
    void bothDirectionsAgreeWithProtobufsOwnJsonMapping() throws IOException {
        var types = TypeRegistry.newBuilder().add(first(order)).build();
        var expected = DynamicMessage.newBuilder(first(order));
        JsonFormat.parser().usingTypeRegistry(types).merge(ORDER_JSON, expected);
        ByteString record = indexed(expected.build().toByteString());
        assertThat(order.encode(ORDER_JSON, "")).isEqualTo(record);
        assertThat(JsonText.read(order.decode(record)))
                .isEqualTo(JsonText.read(JsonFormat.printer()
                        .usingTypeRegistry(types)
                        .alwaysPrintFieldsWithNoPresence()
                        .print(expected)));
    }

    @Test
    void indexesCountMapEntriesAsProtocDoes() {
        assertThat(order.encode("{\"n\": 1}", "Order.After")).isEqualTo(ByteString.fromHex("0400040802"));
        assertThat(order.decode(ByteString.fromHex("0400040802")))
                .isEqualTo("{\"n\":\"1\"}")
                .isEqualTo(order.decode(ByteString.fromHex("0400020802")));
        assertRefused(() -> order.encode("{}", "google.protobuf.Any"), "choose one such as shop.v1.Order");
    }

    @Test
    void extensionsAndAnAnyOfUnknownTypeSurviveARoundTrip() {
        String extended = "{\"id\":\"1\",\"more\":[],\"flags\":[],\"[old.ratio]\":0.5}";
        assertThat(parse(LEGACY).decode(parse(LEGACY).encode(extended, "old.Rule")))
                .isEqualTo(extended);
        String any = "\"extra\":{\"@type\":\"x/other.Type\",\"value\":\"CAE=\"}";
        assertThat(order.decode(order.encode("{" + any + "}", ""))).contains(any);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"colour": 1}                 | shop.v1.Order has no field "colour"
            {"sizes": [2147483648]}       | Order.sizes needs a number of type int32, but the JSON has 2147483648
            {"count": "1e999999999"}      | Order.count needs a number of type uint64
            {"cash": 1e39}                | Order.cash needs a number of type float
            {"state": "SENT"}             | Order.state needs a constant of shop.v1.State
            {"at": "today"}               | Order.at needs a time such as
            {"cash": 1, "token": ""}      | Order.payment is set by both "cash" and "token"
            []                            | Order needs an object
            """)
    void aRefusedValueNamesItsField(String json, String cause) {
        assertRefused(() -> order.encode(json, ""), cause);
    }

    @ParameterizedTest
    @CsvSource({
        "'', no message indexes",
        "2203616263, no message indexes",
        "feffffff0f00, no message indexes",
        "006affffffff07, a length is wrong",
        "006a8080808008, a length is wrong",
        "002201ff, not UTF-8"
    })
    void aMalformedRecordIsRefused(String hex, String cause) {
        assertRefused(() -> order.decode(ByteString.fromHex(hex)), cause);
    }

    @Test
    void nestingAndAmplificationAreBounded() {
        ByteString nested = ByteString.EMPTY;
        for (int i = 0; i < 1000; i++) {
            nested = com.google.protobuf.BytesValue.of(nested.concat(ByteString.fromHex("3002")))
                    .toByteString();
        }
        ByteString deep = indexed(nested);
        assertRefused(() -> order.decode(deep), "more than 64 levels");
        assertRefused(
                () -> order.decode(ByteString.fromHex("00" + "7b".repeat(100_000))), "a tag or a length is wrong");
        assertRefused(() -> order.decode(ByteString.fromHex("00" + "0a00".repeat(1 << 19))), "3 MiB");
    }
}
