// SPDX-License-Identifier: Apache-2.0
/**
 * Administrative operations on topics, configs, replica placement, the metadata quorum and security, and the metadata
 * that clients read. {@link io.varve.broker.admin.AdminOperations} is the entry point.
 */
@NullMarked
package io.varve.broker.admin;

import org.jspecify.annotations.NullMarked;
