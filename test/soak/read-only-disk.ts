// Rule 28: an edge reports a read-only disk, the data stays readable, and two healthy edges go on making changes.

import { until } from '../harness/processes.ts'
import { publish } from './actions.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import { requireServed } from './served.ts'
import type { Soak, Steps } from './soak.ts'
import { alone, away } from './suffer.ts'
import { absence } from './troubles.ts'

const reportMs = 60_000
const failoverMs = 120_000

export const readOnlyDiskFaults: Steps = {
  'read-only disk': alone(3, async soak => {
    await soak.check('some')
    const { edges } = soak.network
    const { sequencer } = (await edges[0]!.status()).chain
    const server = soak.chance(0.7) ? edges.find(({ address }) => address === sequencer)! : soak.pick(edges)!
    soak.log(`the disk of ${server} is read-only`)
    const codes = [...absence, 'store/full', 'state/unwritten'] as const
    const end = soak.troubles.begin({ codes, hosts: [server], isServing: true })
    // ext4 does the same after an I/O error. Only a new mount ends it.
    await server.run('mount -n -o remount,abort /var/lib')
    await requireProblem(server)
    const values = [...soak.team.facts.values()].filter(({ name }) => /^the (value|object|row) /.test(name))
    await requireServed(edges, values)
    await soak.messages.requireReported('disk', server)
    if (edges.length >= 3) await requireChanges(soak, server)
    for (const action of ['change a value', 'publish']) await soak.act(action)
    const endReboot = soak.troubles.begin(away(server))
    await server.cutPower()
    if (edges.length === 1) soak.messages.allowOneRepeatAboutDisk(server)
    await server.boot()
    await server.untilReady()
    endReboot()
    end()
  }),
}

function requireProblem(server: Host): Promise<unknown> {
  return until(`${server} names the error of its disk`, reportMs, async () =>
    (await server.ownStatus()).problems?.find(({ kind, what }) => kind === 'disk' && /EROFS|EIO/.test(what)),
  ).catch(violation)
}

async function requireChanges(soak: Soak, broken: Host): Promise<void> {
  await until('a healthy edge is the sequencer', failoverMs, async () => {
    const { sequencer, obstacle } = (await soak.spared[0]!.status()).chain
    return (sequencer !== broken.address && obstacle === undefined) || undefined
  }).catch(violation)
  const site = soak.pick(soak.team.sitesOf('files'))!
  await soak.insist(() => publish(soak, site))
}

const violation = ({ message }: Error): Promise<never> => Promise.reject(new Violation(28, message))
