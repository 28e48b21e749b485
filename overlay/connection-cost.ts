// How many round trips pass until the answer to a frame arrives. Measured with a relay that delays every byte.

/** The streams of both directions are open. */
export const answerRoundTrips = 1
/** One protocol negotiation for the new stream of each direction. */
export const streamRoundTrips = 2
/** TCP, the choice of Noise, and its handshake. */
export const connectionRoundTrips = 3
