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
  // Commands and options
  'command network convert',
  'command network require-keys',
  'command network create --no-require-keys',
  'command account deposit --approvers',
  'command account set --approvers',
  'command account allow --no-arrears',
  'command network deploy --replace-payments',
  'command network deploy --add-teams',
  'command publish --allow-earlier-edges',
  'command promote --allow-earlier-edges',
  'command rollback --allow-earlier-edges',
  'command proxy --allow-earlier-edges',
  'command rule add --allow-earlier-edges',
  'command follow --allow-earlier-edges',
  'command key pin --allow-earlier-edges',
  'command edge upgrade --accept-loss',
  'command edge restore --yes',
  'command edge --standalone',
  'command edge --zone',
  'command edge --origin',
  'command edge --site',
  'command edge --car',
  'command edge --dns',
  'command edge --dot',
  'command edge --doh',
  'command edge --http',
  'command edge --https',
  'command edge --transfer',
  'command edge --tsig-file',
  'command edge --journal',
  'command edge --sign-online',
  'command edge --tls-cert',
  'command edge --tls-key',

  // Settings
  'setting clients.lookupsPerS',
  'setting clients.samplesMin',
  'setting functions.storage',
  // The default has changed, because a full store evicted locks and sessions.
  'setting redis.evictionPolicy',

  // Exports of the library
  'export ConvertRequest',
  'export ConvertedNetwork',
  'export OwnerRemoval',
  'export convertNetwork',
  'export requireKeys',
  'export ChangedDeployment',
  'export addTeamContract',
  'export replacePaymentContract',

  // Routes and their fields, also fields that have become required
  'route POST /inxt/partner/sync body.offer.accessList',
  'route GET /inxt/partner/backups response.accessList',
  'route POST /inxt/uploads/trial/<root>/page response.location',
  'route GET /inxt/visits/<name> response.seen',
  'route GET /inxt/visits response.sites[].seen',
  'route GET /inxt/certificates/<host>',
  'route POST /inxt/values',
  'route GET /inxt/apps/<name>/connection',
  'route GET /inxt/status response.redisPort=number!',
  'route GET /inxt/status response.closedPorts=array!',
  'route GET /inxt/status response.isExcluded=boolean!',
  'route GET /inxt/status response.problems=array!',
  'route GET /inxt/status response.problems[].isFailing=boolean!',
  'route GET /inxt/status response.chain.rulesHeight=number!',
  'route GET /inxt/status response.missingAddOns=array!',
  'route GET /inxt/status response.linksAllSites=boolean!',
  'route GET /inxt/status response.content.pinnedBytes=number!',
  'route GET /inxt/status response.content.siteBytesMax=number!',
  'route GET /inxt/status response.content.siteBlocksMax=number!',
  'route GET /inxt/status response.content.deniedSites=number!',
  'route GET /inxt/status response.peerFeatures',
  'route GET /inxt/status response.content.opensPrivateCode',
  'route POST /inxt/uploads/trial/<root>',
  'route GET /inxt/apps/<name>/volumes/<hash>',
  'route GET /inxt/apps/<name> response.snapshot.hashes',
  'route GET /v1/apps/<name> response.machines[].snapshot.hashes',
  'route GET /inxt/usage-reports response.next',
  'route POST /inxt/usage-reports',
  'route POST /inxt/vouchers',
  'route GET /inxt/witness response.edges=string!',

  // Fields in the JSON of commands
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
