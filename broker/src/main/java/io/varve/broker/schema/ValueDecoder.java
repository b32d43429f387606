// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.schema;

import io.varve.broker.security.Caller;
import io.varve.proto.v1.DecodeValuesRequest;
import io.varve.proto.v1.DecodeValuesResponse;
import java.util.concurrent.CompletableFuture;

/** Converts keys and values that carry a schema id to JSON. <i>Thread-safe</i>; it does not block. */
public interface ValueDecoder {
    /**
     * Completes, on any thread, with the results in the order of the request. The list ends early, after at least one result, at the registry's
     * limits of size and time. A schema that the caller may not read gives the same result as one that does not exist.
     */
    CompletableFuture<DecodeValuesResponse> decodeValues(Caller caller, DecodeValuesRequest request);
}
