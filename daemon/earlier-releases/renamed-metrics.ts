// Counters that were renamed: `counts` in /inxt/status has them under both names, since released programs read the old
// ones.

/** Maps old names to new ones. A name that ends with a dot stands for all names that begin with it. */
export const renamedMetrics: Readonly<Record<string, string>> = {
  'blocks.brought': 'blocks.prefetched',
  'blocks.given': 'blocks.served',
  'blocks.unkept': 'blocks.notStored',
  'cache.passed': 'cache.bypassed',
  'certificates.letters': 'certificates.shared',
  'certificates.lettersRefused': 'certificates.sharesRefused',
  'clients.told': 'clients.published',
  'content.lies': 'content.mismatches',
  'content.warmed': 'content.connectionsWarmed',
  'dns.ready': 'dns.answerCache.hits',
  'dns.silence': 'dns.ignored',
  'domains.questions': 'domains.queries',
  'fetch.asked': 'fetch.requests',
  'fetch.doubted': 'fetch.localFaults',
  'fetch.failing': 'fetch.failed',
  'fetch.heads': 'fetch.prefetches',
  'fetch.heads.broken': 'fetch.prefetches.failed',
  'fetch.lacking': 'fetch.missing',
  'fetch.lying': 'fetch.mismatched',
  'grid.refused.': 'pgrid.rejected.',
  'http.crammed': 'http.limited.buffers',
  'http.crowded': 'http.limited.site',
  'http.hurried': 'http.limited.rate',
  'http.tls.hurried': 'http.tls.limited',
  'origin.repeated': 'origin.retries',
  'overlay.frames.unsent': 'overlay.frames.dropped',
  'overlay.lines.heard': 'overlay.streams.received',
  'overlay.lines.malformed': 'overlay.streams.malformed',
  'overlay.lines.nowhere': 'overlay.streams.unroutable',
  'overlay.lines.over-budget': 'overlay.streams.over-budget',
  'overlay.lines.sent': 'overlay.streams.sent',
  'overlay.lines.unsent': 'overlay.streams.dropped',
  'relay.refused': 'fetch.forPeers.refused',
  'steward.failed.': 'replication.failed.',
  'store.unerased': 'store.deletions.failed',
  'store.unread': 'store.reads.failed',
  'variants.made': 'variants.compressed',
}

/** `counts` with each renamed counter under its old name as well. */
export function withOldNames(counts: Readonly<Record<string, number>>): Record<string, number> {
  const all: Record<string, number> = { ...counts }
  for (const [oldName, newName] of Object.entries(renamedMetrics)) {
    if (!newName.endsWith('.')) {
      if (newName in counts) all[oldName] = counts[newName]!
      continue
    }
    for (const name of Object.keys(counts))
      if (name.startsWith(newName)) all[oldName + name.slice(newName.length)] = counts[name]!
  }
  return all
}
