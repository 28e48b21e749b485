// `inxt name hand-over`: offers the data of a site to the account that will own its name next.

import { Fault, isFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { listEdges } from '../../../client/registry-from-edges.ts'
import { requireRight } from '../../../client/rights.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import type { Wallet } from '../../../registry-contract/io/wallet/wallet.ts'
import { normalizeLabel } from '../../../registry-contract/names/normalize-label.ts'
import { handoverApi, offerText } from '../../../services/handover/api.ts'
import { offerMs } from '../../../services/tenures.ts'
import { type AccountOptions, openChainFor } from '../../open-chain.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { requireAddress } from '../wallet/parse-address.ts'
import { dayText } from './name.ts'

const timeoutMs = 5000
const concurrentMax = 50
const listedMax = 10

/** Any edge may hold logs, statistics or a volume, so the command names those that have not confirmed. */
export async function offerHandOver(chain: OpenChain, wallet: Wallet, label: string, to: string | null) {
  const edges = await listEdges(chain)
  const terms = { to, at: Date.now() }
  const body = {
    ...terms,
    signature: await wallet.sign(offerText(networkIdOf(chain.addresses), label, terms)),
  }
  const failures: string[] = []
  const unconfirmed: string[] = []
  let isShared = false
  const waiting = edges.values()
  const send = async (): Promise<void> => {
    for (const { addresses, httpPort } of waiting) {
      const address = addresses[0]!
      const answer = await callEdge({ address, httpPort }, handoverApi.offer, {
        params: { name: label },
        body,
        timeoutMs,
      }).catch(error => {
        if (!isFault(error)) throw error
        failures.push(`${address}: ${error.message}`)
        unconfirmed.push(address)
      })
      if (answer?.isShared) isShared = true
    }
  }
  await Promise.all(Array.from({ length: concurrentMax }, send))
  const head = `${failures.length} of ${edges.length} edges did not confirm.`
  const report = [head, ...failures.slice(0, listedMax)]
  if (failures.length > 0 && !isShared) {
    const meaning =
      to === null ? 'may still hand the data over' : 'would not hand over the data that only they hold'
    throw new Fault('net/unreachable', report.join('\n'), {
      hint: `These edges ${meaning}. Repeat the command before you transfer the name.`,
    })
  }
  return { untilAt: terms.at + offerMs, edges, unconfirmed, report }
}

export async function nameHandOver(
  typed: string,
  toTyped: string,
  options: AccountOptions & { json: boolean },
): Promise<void> {
  const to = toTyped === 'none' ? null : requireAddress(toTyped, 'an address or none')
  const { label } = await normalizeLabel(typed)
  await using chain = await openChainFor(options)
  const wallet = await chain.openWallet()
  await requireRight(chain, wallet.address, 'manage', label)
  if (to === (await readName(chain.reader, chain.addresses, label)).owner)
    throw new Fault('input/invalid', `${label} belongs to ${to} already.`)
  const { untilAt, edges, unconfirmed, report } = await offerHandOver(chain, wallet, label, to)
  if (options.json)
    return printJson({
      name: label,
      to,
      until: to && new Date(untilAt).toISOString(),
      edges: edges.length,
      unconfirmed,
    })
  const lines =
    to === null
      ? [`The next owner of ${label} gets none of its data.`]
      : [
          `If ${to} owns ${label} before ${dayText(untilAt)}, that account gets`,
          'its server code, stored values, cached responses, logs, statistics and volumes, but not its secrets.',
          ...(chain.addresses.contracts.TeamRegistry
            ? ['A team also gets the secrets that its own members have set.']
            : []),
          `Next: inxt name transfer ${label} ${to}`,
        ]
  const late =
    to === null
      ? 'Until they have caught up, they still hand the data to the account of an earlier offer.'
      : `They get the offer from the others if they return before ${dayText(untilAt)}.`
  if (unconfirmed.length > 0)
    lines.unshift(...report, late, 'An edge of release 0.3.0 does not catch up.', '')
  createTerminal().line(`\n  ${lines.join('\n  ')}\n`)
}
