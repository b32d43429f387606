// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.security;

import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;

/** An operation on a resource. <i>Immutable.</i> */
record AccessRequest(Operation operation, Resource resource, String name) {}
