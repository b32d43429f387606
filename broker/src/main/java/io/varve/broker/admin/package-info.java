// SPDX-License-Identifier: Apache-2.0
/** Administration of topics, configs, placement, the quorum and security, and the metadata that clients read. */
@NullMarked
package io.varve.broker.admin;

import org.jspecify.annotations.NullMarked;
