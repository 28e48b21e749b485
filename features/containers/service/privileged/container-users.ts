// The user IDs that hosting takes on the machine. No account has them.

/** Host user id of root in a container. */
export const firstUser = 1_000_000_000
export const userCount = 65_536
/** No container has this ID, so none can signal or trace a forwarder. */
export const forwarderUser = firstUser + userCount
