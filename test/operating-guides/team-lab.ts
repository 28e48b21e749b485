// Three empty servers and the laptop of their administrator, with a parent zone and a certificate authority.

import { chmod, copyFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { openOutsideWorld } from '../bed/outside-world.ts'
import { bootServer, installPackage, type Server } from '../bed/servers.ts'
import { openTestbed } from '../bed/testbed.ts'
import { temporaryFolder } from '../harness/place.ts'
import { run } from './follow.ts'

export async function openTeamLab(stack: AsyncDisposableStack) {
  const folder = await temporaryFolder('guides', stack)
  const bed = await openTestbed([0, 1, 2, 3].map((i, _, all) => all.map(k => (i === k ? 0 : 2))))
  stack.defer(() => bed.close())
  const [prefix, world] = await Promise.all([installPackage(folder), openOutsideWorld(bed, 4, folder)])
  await copyFile(world.authorityFile, join(prefix, 'pebble.crt'))
  await chmod(join(prefix, 'pebble.crt'), 0o644)
  await writeFile(join(prefix, 'issuer.pem'), world.issuer)
  const variables = ['CURL_CA_BUNDLE=/usr/local/issuer.pem', 'NODE_EXTRA_CA_CERTS=/usr/local/issuer.pem']
  const boot = (machine: number) => bootServer(bed, machine, prefix, world.resolver, { variables })
  const [first, second, third, laptop] = await Promise.all([boot(1), boot(2), boot(3), boot(4)])

  const bedOptions = `--set domains.roots=${world.root} --set certificates.trustFile=/usr/local/pebble.crt`
  const originOption = `--set origin.privateNetworks=${laptop.address}/32`
  const createOptions = `${bedOptions} --authority ${world.directoryUrl} ${originOption}`
  const records = new Set([`origin 1 A ${laptop.address}`])

  /** Adds the records that a set-up has printed to the parent zone. */
  async function delegate(output: string): Promise<void> {
    for (const record of output.match(/\S+ 86400 IN .*/g)!) records.add(record)
    await world.setRecords(records)
  }

  /** Creates the network on the first server. Returns the invitation for further edges. */
  async function createNetwork(joining: readonly Server[]): Promise<string> {
    const created = await run(first, `inxt network create --domain cdn.example.org ${createOptions}`)
    await delegate(created)
    const [forEdges, , forAdministrator] = created.match(/inxt1_\S+/g)!
    for (const server of joining)
      await delegate(await run(server, `inxt edge join ${forEdges} ${bedOptions}`))
    await run(laptop, `inxt network join ${forAdministrator} --as ada`)
    return forEdges
  }

  return {
    bed,
    world,
    first,
    second,
    third,
    laptop,
    bedOptions,
    createOptions,
    records,
    delegate,
    createNetwork,
  }
}
