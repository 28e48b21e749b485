// Phrases that serve as codes on the wire. Released edges and commands have no other field for these causes: they
// send the phrases and search for them, so none may be reworded. A new cause gets a code, not an entry here.

export const protocolPhrases = {
  /** Peer channel; followed by the quoted name of the service. */
  unknownService: 'this edge has no service',
  /** Obstacle of a restarted edge that confirms blocks; followed by addresses. */
  awaitsWitness: 'confirms no change until it has heard from',
  /** Refused secret; followed by the ISO time of the stored one. */
  changedLater: 'was changed later, at',
  /** Refused certificate; between the URL of the authority and an ISO time. */
  authorityPause: 'asked for a pause until',
  /** Refused certificate. */
  awaitsDns: 'DNS does not lead to the edges',
  /** State of every application on a machine; followed by the cause if its engine has failed. */
  noHosting: 'this machine runs no applications',
  /** State of an application. */
  noVolumeQuorum: 'too few of the machines that keep its volumes answer',
  /** Error page for an origin. */
  privateAddress: 'it has no public address, or that of an edge',
  /** Error page for an origin. */
  forbiddenPort: 'its port is not allowed',
  /** Hint of a problem in the status. A command elsewhere replaces it with the address of the edge. */
  onThisServer: 'on this server',
  /** Refused grant whose date does not fit the clock of the edge. */
  wrongClock: 'clocks wrong',
} as const
