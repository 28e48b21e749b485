// Checks a network or one of its sites, and judges the results.

import { type Fault, isFault } from '../../base/fault.ts'
import { settingDefinitions } from '../../config/all-settings.ts'
import type { CheckResult } from '../check-result.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { labelOf, type SignedRequest } from '../signed-request.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { checkNetwork, type NetworkCheckOptions } from './check-network.ts'
import { checkSite } from './check-site.ts'
import { type Verdict, verdictOf } from './verdict.ts'

export interface DiagnosisRequest extends SignedRequest {
  /** By default, the network and a sample of its sites are checked. */
  readonly site?: string | undefined
  /** Addresses to use instead of the root servers. */
  readonly roots?: readonly string[] | undefined
}

export interface Diagnosis {
  readonly verdict: Verdict
  readonly checks: readonly CheckResult[]
}

export const usualRoots = settingDefinitions['domains.roots'].default.split(',')

/** Says whether readers are served and changes can be made. A failed check is a result, with a hint. Faults: name/*. */
export async function diagnose(request: DiagnosisRequest): Promise<Diagnosis> {
  const { network, roots = usualRoots } = request
  const site = request.site === undefined ? undefined : await labelOf(request.site)
  await using stack = new AsyncDisposableStack()
  const chain = await chainOrFault(openChainOf(request, network.edges), stack)
  return await diagnoseFrom({ network, chain, viewpoint: { roots } }, site)
}

export async function diagnoseFrom(
  options: NetworkCheckOptions,
  site: string | undefined,
): Promise<Diagnosis> {
  const checks = site === undefined ? (await checkNetwork(options)).checks : await checkSite(options, site)
  return { verdict: verdictOf(checks), checks }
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
