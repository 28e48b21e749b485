// Takes a site from the partners of its network before it gets a version that they must not serve.

import { partnerApi } from '../../base/api/partners.ts'
import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { listed } from '../../base/text/counted.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { EdgeReport } from '../status.ts'
import type { Delivery } from './store-copies.ts'
import { signGrant } from './upload-missing-blocks.ts'

interface Session extends Pick<Delivery, 'monitor'> {
  readonly reports: readonly EdgeReport[]
  readonly account: { readonly wallet: Wallet }
}

const timeoutMs = 15_000

/** Returns a warning if a partner may still serve the site. For a static version, no partner is contacted. */
export async function leavePartners(
  session: Session,
  name: string,
  root: string,
): Promise<string | undefined> {
  if (!session.reports.some(({ status }) => status?.hasPartners)) return undefined
  const call = {
    params: { name },
    authorization: await signGrant(session.account.wallet, name, root),
    timeoutMs,
  }
  const answers = await Promise.all(
    session.monitor.live().map(edge => callEdge(edge, partnerApi.prepare, call).catch(withoutFault)),
  )
  const decided = answers.flatMap(answer => (answer?.unreached === undefined ? [] : [answer.unreached]))
  if (decided.length > 0) return unreachedWarning(name, decided.flat())
  return `The edge that talks to the partners did not answer. They may serve the last version of ${name} for now.`
}

export function unreachedWarning(site: string, partners: readonly string[] = []): string | undefined {
  if (partners.length === 0) return undefined
  return (
    `The partner ${listed(partners)} could not be reached, and may go on serving the public copy of ${site} until ` +
    'it hears of this change. To stop that now, remove its name server at the registrar.'
  )
}
