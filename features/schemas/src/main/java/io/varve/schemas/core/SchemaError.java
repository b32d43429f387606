// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import io.varve.broker.error.BrokerException;
import io.varve.broker.error.Refusals;
import io.varve.proto.v1.ErrorReason;
import java.util.Map;

/** The refusals of the registry. Each has the code of Confluent's REST API, whose first three digits are the HTTP status. */
public enum SchemaError {
    SUBJECT_NOT_FOUND(40401, ErrorReason.ERROR_REASON_SUBJECT_NOT_FOUND),
    VERSION_NOT_FOUND(40402, ErrorReason.ERROR_REASON_SCHEMA_NOT_FOUND),
    SCHEMA_NOT_FOUND(40403, ErrorReason.ERROR_REASON_SCHEMA_NOT_FOUND),
    SUBJECT_SOFT_DELETED(40404, ErrorReason.ERROR_REASON_SUBJECT_NOT_FOUND),
    SUBJECT_NOT_SOFT_DELETED(40405, ErrorReason.ERROR_REASON_SCHEMA_CHANGE_REFUSED),
    VERSION_SOFT_DELETED(40406, ErrorReason.ERROR_REASON_SCHEMA_NOT_FOUND),
    VERSION_NOT_SOFT_DELETED(40407, ErrorReason.ERROR_REASON_SCHEMA_CHANGE_REFUSED),
    NO_SUBJECT_COMPATIBILITY(40408, ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND),
    NO_SUBJECT_MODE(40409, ErrorReason.ERROR_REASON_RESOURCE_NOT_FOUND),
    INCOMPATIBLE(409, ErrorReason.ERROR_REASON_INCOMPATIBLE_SCHEMA),
    INVALID_SCHEMA(42201, ErrorReason.ERROR_REASON_INVALID_SCHEMA),
    INVALID_VERSION(42202, ErrorReason.ERROR_REASON_INVALID_REQUEST),
    INVALID_COMPATIBILITY(42203, ErrorReason.ERROR_REASON_INVALID_REQUEST),
    INVALID_MODE(42204, ErrorReason.ERROR_REASON_INVALID_REQUEST),
    NOT_PERMITTED(42205, ErrorReason.ERROR_REASON_SCHEMA_CHANGE_REFUSED),
    REFERENCED(42206, ErrorReason.ERROR_REASON_SCHEMA_CHANGE_REFUSED),
    INVALID_SUBJECT(42208, ErrorReason.ERROR_REASON_INVALID_REQUEST),
    UNAVAILABLE(503, ErrorReason.ERROR_REASON_SCHEMA_REGISTRY_UNAVAILABLE),
    TOPIC_NOT_CHOSEN(503, ErrorReason.ERROR_REASON_SCHEMA_TOPIC_NOT_CHOSEN);

    /** The key of the code in an error's metadata. */
    public static final String CODE = "error_code";

    private final int code;
    private final ErrorReason reason;

    SchemaError(int code, ErrorReason reason) {
        this.code = code;
        this.reason = reason;
    }

    /** Creates the refusal of a request that changed nothing. */
    public BrokerException exception(String message, String hint) {
        return new BrokerException(Refusals.of(reason, message, hint, Map.of(CODE, Integer.toString(code))));
    }
}
