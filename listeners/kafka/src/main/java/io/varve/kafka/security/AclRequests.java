// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.security;

import io.varve.broker.Broker;
import io.varve.kafka.wire.Apis;
import io.varve.kafka.wire.Call;
import io.varve.kafka.wire.Codes;
import io.varve.metadata.access.AclEntry;
import io.varve.metadata.command.CommandBody.ChangeRules;
import io.varve.metadata.machine.SecurityCommands;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** DescribeAcls, CreateAcls and DeleteAcls. The cluster's ACLs are Kafka's, so only their encoding changes here. */
public record AclRequests(Broker broker) {

    public void serve(Apis apis) {
        apis.serve(ApiKeys.DESCRIBE_ACLS, 1, 3, this::describe)
                .serve(ApiKeys.CREATE_ACLS, 1, 3, this::create)
                .serve(ApiKeys.DELETE_ACLS, 1, 3, this::delete);
    }

    /** Kafka has no resource type for MQTT topics or subjects, so no filter lists or deletes their ACLs. */
    private static List<AclEntry> matching(Collection<AclEntry> acls, AclBindingFilter filter) {
        return acls.stream()
                .filter(acl -> !acl.isForMqtt() && !acl.isForSubject() && filter.matches(binding(acl)))
                .toList();
    }

    private void describe(Call call, DescribeAclsRequestData request) {
        Collection<AclEntry> acls = broker.admin().security().acls(call.caller());
        AclBindingFilter filter = call.request(DescribeAclsRequest.class).filter();
        call.answer(new DescribeAclsResponseData()
                .setResources(DescribeAclsResponse.aclsResources(matching(acls, filter).stream()
                        .map(AclRequests::binding)
                        .toList())));
    }

    /** An invalid ACL is refused alone; the valid ones are created together. */
    private void create(Call call, CreateAclsRequestData request) {
        var changes = broker.admin().security().aclChanges(call.caller());
        CreateAclsResponseData answer = new CreateAclsResponseData();
        List<AclEntry> added = new ArrayList<>();
        List<AclCreationResult> pending = new ArrayList<>();
        for (AclCreation one : request.creations()) {
            AclCreationResult result = new AclCreationResult();
            answer.results().add(result);
            try {
                added.add(validAcl(one));
                pending.add(result);
            } catch (ApiException e) {
                refuse(result, e);
            }
        }
        if (added.isEmpty()) {
            call.answer(answer);
            return;
        }
        call.answer(changes.submit(new ChangeRules(added, List.of())).handle((done, failure) -> {
            if (failure != null) {
                pending.forEach(result -> refuse(result, failure));
            }
            return answer;
        }));
    }

    private static void refuse(AclCreationResult result, Throwable why) {
        result.setErrorCode(Codes.error(why).code()).setErrorMessage(Codes.describe(why));
    }

    private AclEntry validAcl(AclCreation creation) {
        AclEntry acl;
        try {
            acl = acl(CreateAclsRequest.aclBinding(creation));
        } catch (IllegalArgumentException e) { // ANY or MATCH, which only filters may have
            throw Errors.INVALID_REQUEST.exception(e.getMessage());
        }
        SecurityCommands.problem(acl).ifPresent(why -> {
            throw Codes.of(why.reason()).exception(why.message() + " (" + why.hint() + ")");
        });
        return acl;
    }

    private void delete(Call call, DeleteAclsRequestData request) {
        var changes = broker.admin().security().aclChanges(call.caller());
        Collection<AclEntry> acls = broker.image().get().security().rules();
        List<List<AclEntry>> found = call.request(DeleteAclsRequest.class).filters().stream()
                .map(filter -> matching(acls, filter))
                .toList();
        List<AclEntry> removed = found.stream().flatMap(List::stream).distinct().toList();
        call.answer(changes.submit(new ChangeRules(List.of(), removed)).handle((done, failure) -> {
            Errors error = failure == null ? Errors.NONE : Codes.error(failure);
            return new DeleteAclsResponseData()
                    .setFilterResults(found.stream()
                            .map(matches -> new DeleteAclsFilterResult()
                                    .setErrorCode(error.code())
                                    .setMatchingAcls(matches.stream()
                                            .map(acl -> DeleteAclsResponse.matchingAcl(binding(acl), ApiError.NONE))
                                            .toList()))
                            .toList());
        }));
    }

    private static AclBinding binding(AclEntry acl) {
        return new AclBinding(
                new ResourcePattern(
                        ResourceType.valueOf(acl.resource().name().replace("RESOURCE_", "")),
                        acl.name(),
                        acl.isPrefix() ? PatternType.PREFIXED : PatternType.LITERAL),
                new AccessControlEntry(
                        acl.principal(),
                        acl.host(),
                        AclOperation.valueOf(acl.operation().name().replace("OPERATION_", "")),
                        acl.allows() ? AclPermissionType.ALLOW : AclPermissionType.DENY));
    }

    private static AclEntry acl(AclBinding binding) {
        ResourceType type = binding.pattern().resourceType();
        Resource resource = Stream.of(Resource.values())
                .filter(r -> r.name().equals("RESOURCE_" + type))
                .min(Comparator.naturalOrder())
                .orElseThrow(() ->
                        Errors.INVALID_REQUEST.exception("ACLs for the resource type " + type + " are not supported"));
        Operation operation = Stream.of(Operation.values())
                .filter(o -> o.name().equals("OPERATION_" + binding.entry().operation()))
                .min(Comparator.naturalOrder())
                .orElseThrow(() -> Errors.INVALID_REQUEST.exception(
                        "ACLs for the operation " + binding.entry().operation() + " are not supported"));
        return new AclEntry(
                binding.entry().principal(),
                binding.entry().host(),
                resource,
                binding.pattern().name(),
                binding.pattern().patternType() == PatternType.PREFIXED,
                operation,
                binding.entry().permissionType() == AclPermissionType.ALLOW);
    }
}
