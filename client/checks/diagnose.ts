// Checks a network or one of its sites, and judges the results.

import { Fault, isFault } from '../../base/fault.ts'
import { settingDefinitions } from '../../config/all-settings.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { listClaims } from '../edges/registry-from-edges.ts'
import { featureStep } from '../feature-steps.ts'
import { labelOf, type SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { withAdmittedEdges } from './admitted-edges.ts'
import { type NetworkCheckOptions, withChain } from './check-network.ts'
import { type CheckResult, type Checks, notApplicable } from './check-result.ts'
import { checkSite, checkWithSites } from './check-site.ts'
import { type Verdict, verdictOf } from './verdict.ts'

export interface DiagnosisRequest extends SignedRequest {
  /** A site or a domain. By default, the network and a sample of its sites are checked. */
  readonly site?: string | undefined
  /** Addresses to use instead of the root servers. */
  readonly roots?: readonly string[] | undefined
}

export interface Diagnosis {
  readonly verdict: Verdict
  readonly checks: readonly CheckResult[]
}

export const usualRoots = settingDefinitions['domains.roots'].default.split(',')

/** Says whether visitors are served and changes can be made. A failed check does not throw. Faults: name/*. */
export async function diagnose(request: DiagnosisRequest): Promise<Diagnosis> {
  const { network, roots = usualRoots } = request
  const site =
    request.site === undefined || request.site.includes('.') ? request.site : await labelOf(request.site)
  await using stack = new AsyncDisposableStack()
  const chain = await chainOrFault(openChainOf(request, network.edges), stack)
  return await diagnoseFrom({ network, chain, viewpoint: { roots } }, site)
}

/** `name` is the label of a site, its host, a domain, or a host of a domain. */
export async function diagnoseFrom(
  options: NetworkCheckOptions,
  name: string | undefined,
): Promise<Diagnosis> {
  const checks = await checksFor(options, name)
  return { verdict: verdictOf(checks), checks }
}

async function checksFor(
  options: NetworkCheckOptions,
  name: string | undefined,
): Promise<readonly CheckResult[]> {
  if (!name?.includes('.')) {
    const checking = name === undefined ? checkWithSites(options) : checkSite(options, name)
    const checks = Promise.all([paymentChecks(options, name), checking]).then(all => all.flat())
    return name === undefined ? checks : withAdmittedEdges(options, name, await checks)
  }
  const { chain, network } = options
  const host = requireDomain(name)
  if (host.endsWith(`.${network.suffix}`))
    return checksFor(options, await labelOf(host.slice(0, -network.suffix.length - 1)))
  if (isFault(chain)) throw chain
  const claims = await closestClaims(chain, host)
  const domain = claims[0]?.claim.name
  if (domain === undefined)
    throw new Fault('input/invalid', `nobody has claimed the domain ${host}`, {
      hint: 'Specify a site, or a domain that `inxt sites` shows.',
    })
  // Anybody can add a claim, and a stranger's empty account must raise no alarm.
  const [site, ...rivals] = new Set(claims.map(({ label }) => label))
  const payments = site && rivals.length === 0 ? await paymentChecks(options, site) : notApplicable
  const checks = await checkWithSites({ ...options, domain, host: host === domain ? undefined : host })
  return withAdmittedEdges(options, domain, [...payments, ...checks])
}

/** Returns the claims of `host`, or of the closest domain above it that has any. */
async function closestClaims(chain: OpenChain, host: string): ReturnType<typeof listClaims> {
  const claims = await listClaims(chain, host)
  const above = host.slice(host.indexOf('.') + 1)
  return claims.length > 0 || !above.includes('.') ? claims : closestClaims(chain, above)
}

async function paymentChecks(
  { chain, network }: NetworkCheckOptions,
  site: string | undefined,
): Promise<Checks> {
  const addresses = isFault(chain) ? network.addresses : chain.addresses
  const checkPayments = featureStep('checkPayments')
  if (addresses?.contracts.EdgePayments === undefined || checkPayments === undefined) return notApplicable
  return withChain(chain, 'deposit', chain => checkPayments(chain, site))
}

/** Returns the Fault of a chain that does not answer or is another one, because edges serve without it. */
export async function chainOrFault(
  opening: Promise<OpenChain>,
  stack: AsyncDisposableStack,
): Promise<OpenChain | Fault> {
  try {
    return stack.use(await opening)
  } catch (error) {
    if (isFault(error) && error.code.startsWith('chain/')) return error
    throw error
  }
}
