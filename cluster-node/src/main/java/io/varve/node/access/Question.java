// SPDX-License-Identifier: Apache-2.0
package io.varve.node.access;

import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Resource;

/** What somebody wants to do to which thing. <i>Immutable.</i> */
record Question(Operation operation, Resource resource, String name) {}
