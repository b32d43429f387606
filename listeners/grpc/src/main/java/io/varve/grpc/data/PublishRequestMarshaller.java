// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.data;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.grpc.MethodDescriptor;
import io.varve.broker.error.Refusals;
import io.varve.broker.pubsub.PubSub;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.PublishRequest;
import io.varve.proto.v1.Record;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Counts the records and headers of a request before it parses them, because a few MiB of tiny ones would become objects that fill the heap. */
final class PublishRequestMarshaller implements MethodDescriptor.Marshaller<PublishRequest> {
    private static final int HEADERS_MAX = 100_000;
    private static final int RECORD_TAG =
            PublishRequest.RECORDS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    @Override
    public InputStream stream(PublishRequest request) {
        return request.toByteString().newInput();
    }

    @Override
    public PublishRequest parse(InputStream stream) {
        try {
            byte[] bytes = stream.readAllBytes();
            count(CodedInputStream.newInstance(bytes));
            return PublishRequest.parseFrom(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    private static void count(CodedInputStream in) throws IOException {
        int records = 0;
        int headers = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag != RECORD_TAG) {
                in.skipField(tag);
                continue;
            }
            records++;
            int outerLimit = in.pushLimit(in.readRawVarint32());
            for (int field = in.readTag(); field != 0; field = in.readTag()) {
                headers += WireFormat.getTagFieldNumber(field) == Record.HEADERS_FIELD_NUMBER ? 1 : 0;
                in.skipField(field);
            }
            in.popLimit(outerLimit);
        }
        require(records, PubSub.RECORDS_MAX, "records");
        require(headers, HEADERS_MAX, "headers");
    }

    private static void require(int count, int limit, String things) {
        if (count > limit) {
            throw ErrorReasons.toStatus(Refusals.of(
                    ErrorReason.ERROR_REASON_INVALID_REQUEST,
                    "the request has " + count + " " + things + ", but the limit is " + limit,
                    "publish the records in several requests"));
        }
    }
}
