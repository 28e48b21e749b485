// `inxt network take-over`: asks the running edge of this server to become the sequencer.

import { chainApi } from '../../../base/api/chain.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { parseIpv4 } from '../../../base/ip-address.ts'
import { overlayListenAddress } from '../../../daemon/edge-context.ts'
import { isEdgeUrls } from '../../../registry-contract/built-in/edge-urls.ts'
import { sealEnvelope } from '../../../registry-contract/built-in/signatures.ts'
import { createTerminal, printJson, quiet } from '../../terminal.ts'
import { identityIn } from '../edge/leave.ts'
import { type OwnEdgeOptions, ownSettings } from './own-edge.ts'

export async function networkTakeOver(options: OwnEdgeOptions & { without?: string }): Promise<void> {
  const without = options.without?.split(',') ?? []
  const wrong = without.find(address => parseIpv4(address) === undefined)
  if (wrong !== undefined)
    throw new Fault('input/invalid', `--without: ${JSON.stringify(wrong)} is not an IPv4 address`)
  const { data, settings } = await ownSettings(options)
  if (!isEdgeUrls(settings['chain.rpc']))
    throw new Fault('input/invalid', `${settings['edge.suffix']} is an open network, which has no sequencer`)
  const body = sealEnvelope((await identityIn(data)).key, 'take-over', { at: Date.now(), without })
  const own = { address: overlayListenAddress(settings), httpPort: settings['http.port'] }
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  const outcome = await terminal.step('this edge is the sequencer', () =>
    callEdge(own, chainApi.takeOver, { body, timeoutMs: 120_000 }).catch(error => {
      if (!isFault(error, 'net/unreachable')) throw error
      throw new Fault(error.code, error.message, {
        hint: 'The edge of this server must run. Then try again.',
      })
    }),
  )
  if (options.json) return printJson(outcome)
  const { isChanged, isConfirmed, unreachable } = outcome
  if (!isChanged) terminal.line('\n  It was the sequencer already. Nothing was changed.')
  terminal.line(
    isConfirmed
      ? '\n  Changes can be made.'
      : '\n  Changes wait until a second edge answers, or no other edge is left.',
  )
  for (const address of unreachable)
    terminal.line(`  ${address} does not answer. If it is gone for good, run: inxt network remove ${address}`)
  terminal.line()
}
