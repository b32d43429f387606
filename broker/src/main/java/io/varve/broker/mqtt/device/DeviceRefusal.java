// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.mqtt.device;

import io.varve.broker.error.BrokerException;
import io.varve.mqttcoordinator.device.ReasonCodes;
import io.varve.proto.v1.Error;

/** Ends an MQTT connection with a reason code. Text of the client in its message must be escaped. */
public final class DeviceRefusal extends RuntimeException {
    public static final int MALFORMED_PACKET = 0x81;
    public static final int PROTOCOL_ERROR = 0x82;
    public static final int UNSUPPORTED_VERSION = 0x84;
    public static final int CLIENT_ID_INVALID = 0x85;
    public static final int BAD_PASSWORD = 0x86;
    public static final int SHUTTING_DOWN = 0x8B;
    public static final int BAD_AUTHENTICATION_METHOD = 0x8C;
    public static final int KEEP_ALIVE_TIMEOUT = 0x8D;
    public static final int TOPIC_FILTER_INVALID = 0x8F;
    public static final int TOPIC_ALIAS_INVALID = 0x94;
    public static final int PACKET_TOO_LARGE = 0x95;
    public static final int ADMINISTRATIVE_ACTION = 0x98;
    private static final long serialVersionUID = 1;

    private final int reason;

    /** @param reason one of the codes above or of {@link ReasonCodes}; 0 to close the socket without a packet */
    public DeviceRefusal(int reason, String why) {
        super(why, null, false, false);
        this.reason = reason;
    }

    /** Sends a client to another node (P69). */
    public static DeviceRefusal cutOff() {
        return new DeviceRefusal(
                ReasonCodes.SERVER_UNAVAILABLE, "this node is cut off from the cluster: connect to another node");
    }

    public static DeviceRefusal malformed(String why) {
        return new DeviceRefusal(MALFORMED_PACKET, why);
    }

    public static DeviceRefusal protocolError(String why) {
        return new DeviceRefusal(PROTOCOL_ERROR, why);
    }

    /** Translates any failure of the broker. An unexpected one is logged. */
    public static DeviceRefusal of(Throwable failure) {
        if (BrokerException.unwrap(failure) instanceof DeviceRefusal refusal) {
            return refusal;
        }
        Error error = BrokerException.errorOf(failure);
        int reason = switch (error.getReason()) {
            case ERROR_REASON_SASL_AUTHENTICATION_FAILED -> BAD_PASSWORD;
            case ERROR_REASON_THROTTLING_QUOTA_EXCEEDED -> ReasonCodes.SERVER_BUSY;
            case ERROR_REASON_UNKNOWN_SERVER_ERROR -> ReasonCodes.UNSPECIFIED_ERROR;
            default -> ReasonCodes.SERVER_UNAVAILABLE;
        };
        return new DeviceRefusal(
                reason, error.getMessage() + (error.getHint().isEmpty() ? "" : ": " + error.getHint()));
    }

    public int reason() {
        return reason;
    }

    public String why() {
        return String.valueOf(getMessage());
    }

    /** Returns the label under which the metrics count it. */
    public DeviceObserver.Disconnect kind() {
        return switch (reason) {
            case BAD_PASSWORD, BAD_AUTHENTICATION_METHOD, ReasonCodes.NOT_AUTHORIZED ->
                DeviceObserver.Disconnect.NOT_AUTHORIZED;
            case PACKET_TOO_LARGE, ReasonCodes.QUOTA_EXCEEDED -> DeviceObserver.Disconnect.LIMIT;
            case ReasonCodes.SUCCESS,
                    ReasonCodes.UNSPECIFIED_ERROR,
                    ReasonCodes.SERVER_BUSY,
                    ReasonCodes.SERVER_UNAVAILABLE -> DeviceObserver.Disconnect.UNAVAILABLE;
            case ReasonCodes.SESSION_TAKEN_OVER -> DeviceObserver.Disconnect.TAKEN_OVER;
            case KEEP_ALIVE_TIMEOUT -> DeviceObserver.Disconnect.TIMEOUT;
            case SHUTTING_DOWN -> DeviceObserver.Disconnect.SHUTDOWN;
            case ADMINISTRATIVE_ACTION -> DeviceObserver.Disconnect.ADMINISTRATIVE;
            default -> DeviceObserver.Disconnect.PROTOCOL_ERROR;
        };
    }
}
