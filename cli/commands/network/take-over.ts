// `inxt network take-over`: asks the running edge of this server to become the sequencer.

import { chainApi } from '../../../base/api/chain.ts'
import { Fault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { parseIpv4 } from '../../../base/ip-address.ts'
import type { OwnEdgeOptions } from '../../../client/server/own-settings.ts'
import { createTerminal, printJson, quiet } from '../../terminal.ts'
import { askOwnEdge } from './ask-own-edge.ts'

export async function networkTakeOver(options: OwnEdgeOptions & { without?: string }): Promise<void> {
  const without = options.without?.split(',') ?? []
  const wrong = without.find(address => parseIpv4(address) === undefined)
  if (wrong !== undefined)
    throw new Fault('input/invalid', `--without: ${JSON.stringify(wrong)} is not an IPv4 address`)
  const terminal = options.json ? quiet : createTerminal()
  terminal.line()
  const outcome = await terminal.step('this edge is the sequencer', () =>
    askOwnEdge(options, 'take-over', { without }, (own, request) =>
      callEdge(own, chainApi.takeOver, request),
    ),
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
    terminal.line(
      `  ${address} does not answer. If it is permanently lost, run: inxt network remove ${address}`,
    )
  terminal.line()
}
