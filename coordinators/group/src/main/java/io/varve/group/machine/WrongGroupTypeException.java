// SPDX-License-Identifier: Apache-2.0
package io.varve.group.machine;

import io.varve.proto.v1.Error;
import org.apache.kafka.common.errors.GroupIdNotFoundException;

/** A group id belongs to the other kind of group. Kafka's clients get GROUP_ID_NOT_FOUND, as from Kafka, and native ones the error. */
final class WrongGroupTypeException extends GroupIdNotFoundException {
    private static final long serialVersionUID = 1;

    private final transient Error error;

    WrongGroupTypeException(Error error) {
        super(error.getMessage() + "; " + error.getHint());
        this.error = error;
    }

    Error error() {
        return error;
    }
}
