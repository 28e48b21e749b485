// Looks in the parent zone for a network that has the suffix already, before another one is created.

import { edgeApi } from '../../../base/api/edge.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { isServerHost } from '../../../base/text/server-host.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { publicPorts } from '../../../config/public-ports.ts'
import { createDelegationLookup } from '../../../resolver/delegation/io/look-up-delegation.ts'
import { nameText } from '../../../resolver/wire/name.ts'
import { printWarning } from '../../terminal.ts'

const askedMax = 13
const answerMs = 3000

/** Fault input/invalid if the parent zone delegates to edges, whether or not they run. */
export async function requireNoNetwork(suffix: string, settings: Settings): Promise<void> {
  const roots = settings['domains.roots'].split(',')
  const found = await createDelegationLookup({ roots, timeoutMs: 2000, totalMs: 10_000 }).find(suffix)
  if (found.kind === 'unclear')
    printWarning(
      `the parent zone of ${suffix} could not be read, so it may delegate to an existing network: ${found.why}`,
    )
  if (found.kind !== 'delegated') return
  const hosts = found.hosts.filter(({ name }) => isServerHost(nameText(name).replace(/\.$/, ''), suffix))
  if (hosts.length === 0) return
  const named = hosts.flatMap(({ addresses }) => addresses.filter(address => !address.includes(':')))
  const answers = named.slice(0, askedMax).map(async address => {
    const edge = { address, httpPort: publicPorts(settings).httpPort }
    return (await callEdge(edge, edgeApi.edges, { timeoutMs: answerMs }).catch(withoutFault)) ? address : []
  })
  throw rivalFault(suffix, named, (await Promise.all(answers)).flat())
}

function rivalFault(suffix: string, named: readonly string[], running: readonly string[]): Fault {
  const [other] = running
  const way =
    other === undefined
      ? 'If one of its servers is left, start it. Otherwise restore a backup here with `sudo inxt edge restore FILE`.'
      : `Run \`sudo inxt network invite edge\` on ${other}, and \`sudo inxt edge join INVITATION\` here. ` +
        `If the sequencer is gone, first run \`sudo inxt network take-over\` on ${other}.`
  const state = other === undefined ? 'None of them answers' : `${other} answers`
  return new Fault('input/invalid', `the network ${suffix} already exists`, {
    meaning:
      `The parent zone delegates it to edges (${named.join(', ') || 'without IPv4 glue'}). ${state}. ` +
      'A second network would answer NXDOMAIN for its sites. Nothing was changed.',
    hint: `${way} To abandon that network and start with an empty one, add --found-anew.`,
  })
}
