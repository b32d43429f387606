// SPDX-License-Identifier: Apache-2.0
package io.varve.client.fake;

import io.grpc.stub.StreamObserver;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;

/** Helpers that the services of the fake node share. */
final class Replies {
    private Replies() {}

    static <T> void reply(StreamObserver<T> answer, T response) {
        answer.onNext(response);
        answer.onCompleted();
    }

    static Error unknownTopic(String name) {
        return ErrorReasons.error(ErrorReason.ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION, "no topic " + name);
    }
}
