// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.wire;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;

/** What clients ask first: which requests are understood here. */
public final class ApiVersions implements Handler<ApiVersionsRequestData> {
    private final Apis apis;

    public ApiVersions(Apis apis) {
        this.apis = apis;
    }

    static ApiVersionsResponseData answer(Apis apis) {
        ApiVersionCollection keys = new ApiVersionCollection();
        apis.all()
                .forEach(api -> keys.add(new ApiVersion()
                        .setApiKey(api.key().id)
                        .setMinVersion(api.oldest())
                        .setMaxVersion(api.newest())));
        return new ApiVersionsResponseData().setApiKeys(keys);
    }

    @Override
    public void handle(Call call, ApiVersionsRequestData request) {
        if (!new ApiVersionsRequest(request, call.version()).isValid()) {
            throw Errors.INVALID_REQUEST.exception(
                    "client software \"%s\", version \"%s\": only letters, digits, - and . are allowed"
                            .formatted(request.clientSoftwareName(), request.clientSoftwareVersion()));
        }
        call.answer(answer(apis));
    }
}
