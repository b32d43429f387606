// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.Message;
import io.varve.metadata.access.AclEntry;
import io.varve.proto.AclWords;
import io.varve.proto.v1.RedriveRequest;
import io.varve.proto.v1.Resource;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes changes, denials and failed logins as JSON lines. It has a logger of its own, so that its lines can be routed
 * separately. <i>Thread-safe.</i>
 */
public final class AuditLog {

    /** The name of the logger. */
    public static final String NAME = "varve.audit";

    private static final int RESOURCES_MAX = 20;

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Consumer<String> lines;

    public AuditLog() {
        Logger logger = LoggerFactory.getLogger(NAME);
        this.lines = logger::info;
    }

    /** @param lines receives each line */
    public AuditLog(Consumer<String> lines) {
        this.lines = lines;
    }

    /** Users, ACLs, quotas or certificates have changed. */
    public void changed(Caller by, String what) {
        Map<String, Object> line = line("change", by);
        line.put("what", what);
        write(line);
    }

    /** An action of the web console has ended. Of the request, only the names of its resources are logged. */
    public void consoleAction(Caller by, Message request, String result) {
        Set<String> resources = new LinkedHashSet<>();
        new NamedResources(request.getDescriptorForType()).each(request, (resource, name) -> {
            if (resources.size() < RESOURCES_MAX) {
                resources.add(AclWords.of(resource) + ":" + AclText.shortened(name));
            }
        });
        // A redrive authorizes this optional topic itself, so the field is not marked as a resource.
        if (request instanceof RedriveRequest redrive && !redrive.getToTopic().isEmpty()) {
            resources.add(AclWords.of(Resource.RESOURCE_TOPIC) + ":" + AclText.shortened(redrive.getToTopic()));
        }
        Map<String, Object> line = line("console-action", by);
        line.put("resources", resources);
        line.put("result", result);
        write(line);
    }

    /** A change was authorized. It may still fail. */
    void allowed(Caller by, AccessRequest question, Optional<AclEntry> rule) {
        write(line("allowed", by, question, rule));
    }

    /** @param isEnforced false if the request proceeded because ACLs are only observed */
    void refused(Caller by, AccessRequest question, Optional<AclEntry> rule, long count, boolean isEnforced) {
        Map<String, Object> line = line(isEnforced ? "refused" : "would-refuse", by, question, rule);
        line.put("count", count);
        if (!by.who().groups().isEmpty()) {
            line.put("groups", TokenText.someGroups(by.who().groups()));
        }
        write(line);
    }

    void loginFailed(String principal, Origin from, String why) {
        Map<String, Object> line = line("login-failed", principal, "", from);
        line.put("why", why);
        write(line);
    }

    private static Map<String, Object> line(String event, Caller by, AccessRequest question, Optional<AclEntry> rule) {
        Map<String, Object> line = line(event, by);
        line.put("operation", AclWords.of(question.operation()));
        line.put("resource", AclWords.of(question.resource()));
        line.put("name", question.name());
        rule.ifPresent(decided -> line.put("rule", AclText.of(decided)));
        return line;
    }

    private static Map<String, Object> line(String event, Caller by) {
        Map<String, Object> line =
                line(event, by.who().principal(), by.credential().displayName(), by.origin());
        line.put("call", by.call());
        return line;
    }

    private static Map<String, Object> line(String event, String principal, String displayName, Origin from) {
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("time", Instant.now().toString());
        line.put("event", event);
        line.put("principal", principal);
        if (!displayName.isEmpty()) {
            line.put("display_name", displayName);
        }
        line.put("address", from.listener().isEmpty() ? "" : from.host());
        line.put("listener", from.listener());
        return line;
    }

    private void write(Map<String, Object> line) {
        lines.accept(JSON.valueToTree(line).toString());
    }
}
