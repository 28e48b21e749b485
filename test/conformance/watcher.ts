// The claim monitor of an edge as a process in the lab's network namespace, where the root servers are.
//
// Argument: claims as JSON. Output: a JSON line for each look-up, with its result and the stored state.

import { delay, realClock } from '../../base/io/clock.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { settingDefinitions } from '../../config/all-settings.ts'
import { ClaimMonitor } from '../../resolver/delegation/claim-monitor.ts'
import type { Claim } from '../../resolver/delegation/evaluate-claims.ts'
import { createDelegationLookup } from '../../resolver/delegation/io/look-up-delegation.ts'
import { runClaimMonitor } from '../../resolver/delegation/io/run-claim-monitor.ts'
import { nameText } from '../../resolver/wire/name.ts'

const claims = JSON.parse(process.argv[2]!) as Claim[]
/** The addresses of the real root servers. The lab has only IPv4. */
const roots = settingDefinitions['domains.roots'].default.split(',')
const lookUp = createDelegationLookup({ roots, timeoutMs: 2000, totalMs: 20_000 })
const watch = new ClaimMonitor({
  random: realRandom,
  countMax: 100,
  lookupsMax: 8,
  perMinMax: 6000,
  refreshMinMs: 200,
  refreshMaxMs: 200,
  retryMs: 100,
  graceMs: 600_000,
})
const following = runClaimMonitor({
  monitor: watch,
  find: lookUp.find,
  clock: realClock,
  onChanges: () => {},
  onResult(domain) {
    const { result, resultKind, confirmed: kept } = watch.status(domain)!
    const hosts = kept?.delegation.hosts.map(({ name, addresses }) => [nameText(name), ...addresses])
    const ds = kept?.delegation.ds?.map(rdata => Buffer.from(rdata).toString('hex'))
    const why = result?.kind === 'unclear' ? result.why : undefined
    const line = {
      domain,
      result: resultKind,
      why,
      kept: kept?.claim.owner,
      hosts,
      ds,
      requests: lookUp.queryCount(),
    }
    process.stdout.write(`${JSON.stringify(line)}\n`)
  },
})
following.claims(claims)
// The timers of the clock do not keep the process alive; the test ends it.
await delay(600_000)
