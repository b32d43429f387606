// SPDX-License-Identifier: Apache-2.0
package io.varve.transport;

import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.netty.buffer.ByteBuf;
import io.varve.proto.v1.WorkResponse;
import java.io.IOException;
import java.io.InputStream;

/**
 * Writes a {@code WorkResponse} exactly as the generated class does, and reads whatever that class reads, but keeps the
 * batches out of the heap. <i>Thread-safe.</i>
 */
final class WorkBatchesMarshaller implements MethodDescriptor.Marshaller<WorkBatches> {
    private static final int GRANT_TAG = Tags.delimited(WorkResponse.GRANT_FIELD_NUMBER);
    private static final int CONFIRMATION_TAG = Tags.delimited(WorkResponse.CONFIRMATION_FIELD_NUMBER);
    private static final int DETACHED_TAG = Tags.delimited(WorkResponse.DETACHED_FIELD_NUMBER);
    private static final int BATCHES_TAG = Tags.delimited(WorkResponse.BATCHES_FIELD_NUMBER);

    private final PayloadReader payloads;

    WorkBatchesMarshaller(PayloadReader payloads) {
        this.payloads = payloads;
    }

    @Override
    public InputStream stream(WorkBatches message) {
        WorkResponse header = message.header();
        HeaderWriter writer = new HeaderWriter();
        if (header.hasGrant()) {
            writer.bytes(WorkResponse.GRANT_FIELD_NUMBER, header.getGrant().toByteArray());
        } else if (header.hasConfirmation()) {
            writer.bytes(
                    WorkResponse.CONFIRMATION_FIELD_NUMBER,
                    header.getConfirmation().toByteArray());
        } else if (header.hasDetached()) {
            writer.bytes(
                    WorkResponse.DETACHED_FIELD_NUMBER, header.getDetached().toByteArray());
        }
        return writer.payload(WorkResponse.BATCHES_FIELD_NUMBER, message.batches());
    }

    @Override
    public WorkBatches parse(InputStream stream) {
        return new WorkBuilder(payloads).parse(stream);
    }

    private static final class WorkBuilder extends BulkBuilder<WorkBatches> {
        private final WorkResponse.Builder header = WorkResponse.newBuilder();

        WorkBuilder(PayloadReader payloads) {
            super("WorkResponse", payloads);
        }

        @Override
        boolean read(int tag, FieldReader in) throws IOException {
            if (tag == BATCHES_TAG) {
                readPayload(in);
            } else if (tag == GRANT_TAG) {
                merge(header.getGrantBuilder(), in);
            } else if (tag == CONFIRMATION_TAG) {
                merge(header.getConfirmationBuilder(), in);
            } else if (tag == DETACHED_TAG) {
                merge(header.getDetachedBuilder(), in);
            } else {
                return false;
            }
            return true;
        }

        @Override
        WorkBatches build(ByteBuf batches) {
            return new WorkBatches(header.build(), batches);
        }

        /** Protobuf merges a message that occurs twice. */
        private static void merge(Message.Builder field, FieldReader in) throws IOException {
            field.mergeFrom(in.readBytes(in.readLength()), ExtensionRegistryLite.getEmptyRegistry());
        }
    }
}
