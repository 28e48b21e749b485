// Takes a site from the partners of its network before it gets a version that they must not serve.

import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { listed } from '../../base/text/counted.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { partnerApi, type Withdrawal } from '../../services/partners/api.ts'
import type { EdgeReport } from '../edges/status.ts'
import { outdatedPartnerWarning } from '../partners/outdated-partner.ts'
import { signGrant } from './upload-missing-blocks.ts'

interface NextVersion {
  readonly name: string
  readonly root: string
  /** May publish the site. */
  readonly wallet: Wallet
  readonly reports: readonly EdgeReport[]
}

const timeoutMs = 15_000

/** Warns if a partner may have had the site, or cannot be updated. For a static version, no partner is contacted. */
export async function leavePartners(
  { name, root, wallet, reports }: NextVersion,
  onWarning: ((text: string) => void) | undefined,
): Promise<void> {
  const edges = reports.filter(({ status }) => status?.hasPartners).map(({ edge }) => edge)
  if (edges.length === 0) return
  const call = { params: { name }, authorization: await signGrant(wallet, name, root), timeoutMs }
  const answers = await Promise.all(
    edges.map(edge => callEdge(edge, partnerApi.prepare, call).catch(withoutFault)),
  )
  const verdicts = answers.filter(answer => answer?.unreached !== undefined)
  const left = verdicts.flatMap(answer => answer?.left ?? [])
  const unreached = verdicts.flatMap(answer => answer?.unreached ?? [])
  if (verdicts.length === 0)
    onWarning?.(
      `The edge that talks to the partners did not answer. They may serve the last version of ${name} for now.`,
    )
  for (const warning of withdrawalWarnings(name, { left, unreached })) onWarning?.(warning)
  if (unreached.length === 0 && answers.some(answer => answer?.hasOutdatedPartner))
    onWarning?.(outdatedPartnerWarning)
}

export function withdrawalWarnings(site: string, { left, unreached, readers = [] }: Withdrawal): string[] {
  const warnings = readers.map(
    name => `The partner ${name} can read this rule, to apply it during an outage.`,
  )
  if (left.length > 0)
    warnings.push(
      `The partner ${listed(left)} does not serve ${site}. ` +
        'The site needs your own servers. `inxt partner list` gives the reason.',
    )
  if (unreached.length > 0)
    warnings.push(
      `The partner ${listed(unreached)} could not be reached, and may go on serving the public copy of ${site} ` +
        'until it hears of this change. To stop that now, run `inxt partner remove`, and change the registrar. ' +
        'That also deletes your backups there.',
    )
  return warnings
}
