// SPDX-License-Identifier: Apache-2.0
package io.varve.mqttcoordinator.device;

/** The MQTT 5 reason codes that the cores use. A listener translates them for MQTT 3.1.1. */
public final class ReasonCodes {
    public static final int SUCCESS = 0;
    public static final int NO_SUBSCRIPTION_EXISTED = 0x11;
    /** This and all higher codes report a failure. */
    public static final int UNSPECIFIED_ERROR = 0x80;

    public static final int NOT_AUTHORIZED = 0x87;
    public static final int SERVER_UNAVAILABLE = 0x88;
    public static final int SERVER_BUSY = 0x89;
    public static final int SESSION_TAKEN_OVER = 0x8E;
    public static final int TOPIC_NAME_INVALID = 0x90;
    public static final int PACKET_ID_NOT_FOUND = 0x92;
    public static final int QUOTA_EXCEEDED = 0x97;
    public static final int ADMINISTRATIVE_ACTION = 0x98;

    private ReasonCodes() {}
}
