// What the recorded release offered, and today's source has removed or changed on purpose. A line also covers what is
// below it: the options of a command, the fields of a route, and the parts of a field. For example:
//
//   command edge upgrade --accept-loss
//   setting clients.samplesMin
//   export publishFolder
//   route POST /inxt/vouchers
//   route GET /inxt/status response.peerFeatures
//   output name show shop.owner

export const removedNames: readonly string[] = [
  'setting redis.evictionPolicy',

  // Routes and their fields, also fields that have become required
  'route GET /inxt/status response.features',
  'route GET /inxt/status response.content.enforcesRules',
  'route GET /inxt/status response.content.siteFormat=number!',
  'route GET /inxt/admitted-edges response.lists[].isOutdated',
  'route GET /inxt/apps/<name> response.snapshot.hashes',
  'route GET /v1/apps/<name> response.machines[].snapshot.hashes',
  'route GET /inxt/partner/backups response.keepsState',
  'route GET /inxt/usage-reports response.next',
  'route POST /inxt/databases/<name>/list response.bound=array!',
  'route POST /inxt/objects/<name>/put response.hasMetadata',
  'route POST /inxt/partner/sync body.offer.sites[].isApproved',
  'route POST /inxt/partner/sync response.appliesRules',
  'route POST /inxt/partner/zones response.appliesRules',
  'route POST /inxt/purge/<name> response.unsupported',

  // Fields in the JSON of commands, in the recordings up to 0.9.0
  'output stats shop.days[].unclassified',
  'output stats shop.edges[].unclassified',
]

/** Whether `name` is that of the difference, or of something above it. */
export const covers = (name: string, difference: string): boolean =>
  difference.startsWith(name) && /^($|[ .:=<[])/.test(difference.slice(name.length))

/** Returns the differences that no line covers. The index of an array counts as `[]`. */
export function unlisted(differences: readonly string[]): string[] {
  return differences.filter(line => !removedNames.some(name => covers(name, line.replace(/\.\d+\b/g, '[]'))))
}
