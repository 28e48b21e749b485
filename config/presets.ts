// Presets: the settings that differ from the defaults, by where an edge runs.

export const presets = {
  /** The defaults suit a server on the Internet. */
  internet: {},
  /** All edges run on one machine. Round trips take less than a millisecond, so timeouts can be short. */
  devnet: {
    // All clients are on this machine and share one network.
    'dns.rrl.responsesPerS': 100_000,
    'dns.rrl.prefixResponsesPerS': 500_000,
    'dns.addressTtlS': 5,
    // The edges share the cores.
    'http.workers': 1,
    'edge.shutdownDelayMs': 0,
    'membership.probeIntervalMs': 400,
    'membership.probeTimeoutMs': 120,
    'membership.awarenessMax': 3,
    'membership.syncIntervalMs': 4000,
    'membership.joinRetryMs': 400,
    'coordinates.samplesPerFit': 8,
    'pgrid.exchangeIntervalMs': 250,
    'pgrid.idleExchangeIntervalMs': 4000,
    'pgrid.answerTimeoutMs': 500,
    'pgrid.deadPartitionMs': 3000,
    'pgrid.balanceIntervalMs': 10_000,
    'pgrid.antiEntropyIntervalMs': 2000,
    'pgrid.popularityIntervalMs': 10_000,
    'records.ttlMs': 60_000,
    // Browsers that used HTTPS once would no longer open the HTTP port.
    'site.hstsS': 0,
    // Origins are on the same machine.
    'origin.ports': '1-65535',
    'origin.privateNetworks': '127.0.0.0/8',
    'ipfs.intervalMs': 2000,
    // Only the developer's own IPFS node can look up these names.
    'ipfs.dnslink': 'always',
    'redis.port': 6379,
    'hosting.growMs': 2000,
    'hosting.shrinkMs': 5000,
    'store.bytesMax': 20 * 1024 ** 3,
    // The one developer gets a quarter of it.
    'functions.diskBytesMax': 16 * 1024 ** 3,
    'store.memoryBytesMax': 32 * 1024 ** 2,
    // One person runs all edges. With 40, audits are a third of the CPU time of an idle one.
    'content.auditRequests': 4,
    // Traffic on loopback is free.
    'content.auditBytesPerS': 1024 ** 2,
    // A developer may try a site with a whole film.
    'content.siteBytesMax': 4 * 1024 ** 3,
    'chain.pollMs': 300,
    'chain.finalBlocks': 0,
  },
} as const satisfies Record<string, Record<string, number | string>>
