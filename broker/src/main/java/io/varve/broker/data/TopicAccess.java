// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.BrokerException;
import io.varve.metadata.image.SchemaTopic;
import io.varve.metadata.image.TopicImage;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.record.BatchCodec;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A topic that a request named, after its ACL check. Only the broker creates one. <i>Immutable.</i> */
public final class TopicAccess {
    /** The id of a topic that is named by its name, or that does not exist. */
    public static final UUID NO_ID = new UUID(0, 0);

    private final String name;
    private final @Nullable TopicImage image;
    private final @Nullable Error error;
    private final @Nullable BatchCodec codec;
    private final @Nullable SchemaIdCheck schemaIdCheck;
    private final @Nullable KeyCheck keyCheck;
    private final RecordValidation validation;
    private final boolean isOwnedByRegistry;

    /** Exactly one of {@code image} and {@code error} is null. */
    TopicAccess(String name, @Nullable TopicImage image, @Nullable Error error) {
        this.name = name;
        this.image = image;
        this.error = error;
        this.codec = image == null ? null : PartitionWriter.codec(image);
        this.schemaIdCheck = image == null ? null : SchemaIdCheck.of(image);
        this.keyCheck = image == null ? null : KeyCheck.of(image);
        this.validation = image == null ? RecordValidation.NONE : RecordValidation.of(image);
        this.isOwnedByRegistry = image != null && SchemaTopic.isOwned(image);
    }

    /** Empty for an unknown id. */
    public String name() {
        return name;
    }

    /** {@link #NO_ID} if the topic does not exist or is denied. */
    public UUID id() {
        return image == null ? NO_ID : image.id();
    }

    public boolean exists() {
        return image != null;
    }

    /** Returns the error if the client lacks the permission, and else null. */
    public @Nullable Error denial() {
        return error != null && error.getReason() == ErrorReason.ERROR_REASON_TOPIC_AUTHORIZATION_FAILED ? error : null;
    }

    /** @throws BrokerException if the topic does not exist or is denied */
    TopicImage image() {
        if (image == null) {
            throw new BrokerException(Objects.requireNonNull(error));
        }
        return image;
    }

    /** The codec in which the topic stores its batches; null if it keeps the producer's. */
    @Nullable
    BatchCodec codec() {
        return codec;
    }

    /** Null unless the topic validates schema ids. */
    @Nullable
    SchemaIdCheck schemaIdCheck() {
        return schemaIdCheck;
    }

    /** Null unless the topic has {@code key.conditions}. */
    @Nullable
    KeyCheck keyCheck() {
        return keyCheck;
    }

    /** Keys are read only from valid records, and a node's own encoder may have copied a condition that the topic would ignore. */
    RecordValidation validation(AppendOrigin origin) {
        if (origin.isEncodedByClient()) {
            return validation.isOff() && keyCheck != null ? RecordValidation.STRUCTURE : validation;
        }
        return origin.mayHaveConditions() ? RecordValidation.STRUCTURE : RecordValidation.NONE;
    }

    boolean isOwnedByRegistry() {
        return isOwnedByRegistry;
    }
}
