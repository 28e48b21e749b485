// `inxt network delegation` against Knot and BIND as the parent zone. The edges are entries on a chain, and responders
// of the suffix in this process.

import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { fromHex } from '../../base/bytes.ts'
import { listenTcp } from '../../base/io/listen.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { serverHost, serverName } from '../../base/text/server-host.ts'
import { checkSuffix } from '../../cli/commands/edge/check-suffix.ts'
import { delegationResult, readParent } from '../../client/checks/delegation.ts'
import { checkOpenDelegation } from '../../client/delegation/check-open-delegation.ts'
import { writeProfile } from '../../client/network/network-profile.ts'
import { type Devchain, startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { createEdgeKey } from '../../registry-contract/names/testing-edge-keys.ts'
import { createResponder } from '../../resolver/authoritative/responder.ts'
import { serveUdp } from '../../resolver/io/udp.ts'
import { startFreePlan } from '../e2e/free-plan.ts'
import { runInxt } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { inxtPath, outputOf, type Ran, ran, startProcess, until } from '../harness/processes.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { isNetworkPrivate } from '../private-network.ts'
import { toolsMissing } from '../tools.ts'

const page = 'open-networks/founding.md'
const suffix = 'inxt.example.org'
const [knot, bind] = ['127.0.53.1', '127.0.53.2']
const secret = Buffer.alloc(32, 7).toString('base64')
const keyText = (text: string): string => `key "inxt" { algorithm hmac-sha256; secret "${text}"; };\n`
const missing =
  toolsMissing('knotd', 'named', 'dig', 'jq') || (!isNetworkPrivate() && 'needs a network namespace')

const zoneText = (server: string): string => `$TTL 60
@ SOA ns hostmaster 1 3600 600 86400 60
@ NS ns
ns A ${server}
www A 192.0.2.80
inxt 86400 NS www
inxt 86400 NS e-00000000.ns.inxt
e-00000000.ns.inxt 86400 A 127.0.9.99
e-00000000.ns.inxt 86400 AAAA 2001:db8::99
`

describe('the delegation follows the edges', { skip: missing }, () => {
  const stack = new AsyncDisposableStack()
  const running = new Map<number, { address: string; stop: () => Promise<void> }>()
  /** Edges that answer, but that no other edge lists. */
  const isolated = new Set<number>()
  let chain: Devchain
  let folder: string

  const addressOf = (n: number): string => `127.0.9.${n}`
  const hostOf = (n: number): string => `${serverHost(createEdgeKey(n).peerKey, suffix)}.`
  const inxt = (...words: string[]): Promise<Ran> =>
    runInxt(['network', 'delegation', '--network', 'network.json', ...words], {
      cwd: folder,
      home: join(folder, 'home'),
    })
  const update = (server: string, ...words: string[]): Promise<Ran> =>
    inxt('--update', server, '--tsig-file', 'inxt.key', ...words)

  function placeOf(n: number, address = addressOf(n)) {
    return { peerKey: createEdgeKey(n).peerKey, address, dnsPort: 53, httpPort: 80, overlayPort: 9000 }
  }

  async function register(n: number, account: number, address = addressOf(n)): Promise<void> {
    const { sign } = createEdgeKey(n)
    await (await chain.operator(account)).registerEdge(placeOf(n, address), bytes => fromHex(sign(bytes))!)
  }

  async function passDays(days: number): Promise<void> {
    await chain.rpc.call('evm_increaseTime', [days * 86_400])
    await chain.rpc.call('evm_mine', [])
  }

  async function start(n: number, address = addressOf(n)): Promise<void> {
    const servers = () =>
      [...running]
        .filter(([other]) => other === n || !isolated.has(other))
        .map(([other, edge]) => ({
          name: serverName(createEdgeKey(other).peerKey),
          address: { ipv4: edge.address },
        }))
    const meter = createMeter()
    const names = { site: () => undefined, serial: () => 1 }
    const respond = createResponder({ suffixes: [suffix], names, edges: { near: () => [], servers }, meter })
    const listener = await serveUdp({ address, port: 53, respond, meter, log: silentLog })
    running.set(n, { address, stop: () => listener.close() })
  }

  async function stop(...numbers: number[]): Promise<void> {
    for (const n of numbers) {
      await running.get(n)!.stop()
      running.delete(n)
    }
  }

  /** Returns the records of the parent zone, with single spaces. */
  async function zoneAt(server: string): Promise<string[]> {
    const text = outputOf(
      await ran('dig', [`@${server}`, 'example.org', 'AXFR', '+noall', '+answer', '+onesoa']),
    )
    return text
      .trim()
      .replaceAll(/[ \t]+/g, ' ')
      .split('\n')
      .sort()
  }

  async function assertDelegated(server: string, ...numbers: number[]): Promise<void> {
    const zone = await zoneAt(server)
    const expected = numbers.flatMap(n => [
      `${suffix}. 3600 IN NS ${hostOf(n)}`,
      `${hostOf(n)} 3600 IN A ${running.get(n)?.address ?? addressOf(n)}`,
    ])
    assert.deepEqual(
      zone.filter(line => line.includes(suffix)),
      expected.sort(),
    )
    assert.ok(zone.includes('www.example.org. 60 IN A 192.0.2.80'))
  }

  async function startParents(): Promise<void> {
    const manual = await readFile(join(import.meta.dirname, '../../docs', page), 'utf8')
    const [, policy, acl] = /^(update-policy .*?)\n.*?^(- id: inxt\n.*?)```/ms.exec(manual)!
    const files = {
      'inxt.key': keyText(secret),
      'example.org.zone': zoneText(knot),
      'bind.zone': zoneText(bind),
      'knot.conf': `server:\n  rundir: ${folder}\n  listen: ${knot}@53\ndatabase:\n  storage: ${folder}
key:\n- id: inxt\n  algorithm: hmac-sha256\n  secret: ${secret}
acl:\n${acl}- id: transfer\n  address: 127.0.0.0/8\n  action: transfer
zone:\n- domain: example.org\n  storage: ${folder}\n  acl: [inxt, transfer]\n`,
      'named.conf': `${keyText(secret)}controls {};
options { directory "${folder}"; pid-file none; session-keyfile none; listen-on { ${bind}; }; listen-on-v6 { none; };
  recursion no; dnssec-validation no; notify no; allow-transfer { any; }; };
zone "example.org" { type primary; file "bind.zone"; ${policy} };\n`,
    }
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text)
    // BIND listens only at addresses of interfaces.
    outputOf(await ran('ip', ['addr', 'add', `${bind}/32`, 'dev', 'lo']))
    stack.use(startProcess(['knotd', '-c', join(folder, 'knot.conf')]))
    stack.use(startProcess(['named', '-g', '-n', '1', '-c', join(folder, 'named.conf')]))
    for (const server of [knot, bind])
      await until(
        `${server} has the zone`,
        60_000,
        async () => (await zoneAt(server)).length > 1 || undefined,
      )
  }

  before(async () => {
    folder = await temporaryFolder('delegation', stack)
    chain = await startDevchain({}, undefined, undefined, suffix)
    stack.defer(() => chain.stop())
    stack.defer(() => stop(...running.keys()))
    await writeProfile(join(folder, 'network.json'), {
      rpc: chain.anvil.url,
      addresses: chain.addresses,
      edges: [],
    })
    await startParents()
    for (const n of [1, 2, 3]) await register(n, 0)
  })
  after(() => stack.disposeAsync())

  test('nothing changes while no edge answers, the endpoint fails, or the key is wrong', async () => {
    await writeFile(join(folder, 'wrong.key'), keyText(Buffer.alloc(32, 8).toString('base64')))
    const before = await zoneAt(knot)
    const rows = [
      [update(knot), 2, /no edge answers this machine/],
      [inxt('--check', '--roots', knot), 2, /no edge answers this machine/],
      [update(knot, '--rpc', 'http://127.0.0.1:1'), 2, /127\.0\.0\.1/],
      [update(`${knot}:54`), 2, /did not answer/],
      [inxt('--update', knot, '--tsig-file', 'wrong.key'), 1, /BADSIG for the key inxt/],
    ] as const
    for (const [running, code, text] of rows) {
      const result = await running
      assert.match(result.stderr, text)
      assert.equal(result.code, code)
    }
    assert.deepEqual(await zoneAt(knot), before)
  })

  test("the founder's edges replace the old records, and a second run sends no update", async () => {
    for (const n of [1, 2, 3]) await start(n)
    for (const server of [knot, bind]) {
      outputOf(await update(server))
      await assertDelegated(server, 1, 2, 3)
      const before = await zoneAt(server)
      assert.deepEqual(await update(server), { code: 0, stdout: '', stderr: '' })
      assert.deepEqual(await zoneAt(server), before)
    }
  })

  test('a name server that only this machine cannot reach stays, because the others list it', async () => {
    await running.get(2)!.stop()
    const result = await update(knot)
    await start(2)
    assert.equal(outputOf(result), '')
    await assertDelegated(knot, 1, 2, 3)
  })

  test('new entries get only the place of a name server that fails', async () => {
    await passDays(15)
    for (const n of [4, 5, 6, 7, 8]) await Promise.all([register(n, n), start(n)])
    assert.equal(outputOf(await update(knot)), '')
    await stop(2)
    isolated.add(4)
    const [example] = await stepsIn(page, 'Update the parent zone from a timer')
    assertOutput(
      example!,
      outputOf(await inxt(...example!.command.replace('192.0.2.53', knot).split(' ').slice(3))),
    )
    await assertDelegated(knot, 1, 3, 5)
    isolated.clear()
  })

  test('new entries that deny the last long-serving edge do not remove it', async () => {
    await stop(3)
    isolated.add(1)
    const { servers } = JSON.parse(outputOf(await inxt('--json', '--roots', knot)))
    assert.deepEqual(
      servers.map(({ host }: { host: string }) => `${host}.`),
      [1, 4, 5].map(hostOf),
    )
    isolated.clear()
    await start(3)
  })

  test('long-serving edges of different operators are added, and glue follows an edge that moves', async () => {
    await passDays(15)
    // The responders could not prove the keys of lapsed entries.
    for (const n of [2, 3]) await (await chain.operator(0)).update(placeOf(n))
    await stop(1)
    await Promise.all([register(1, 0, '127.0.10.1'), start(1, '127.0.10.1')])
    for (const server of [knot, bind]) {
      const { add, remove } = JSON.parse(outputOf(await update(server, '--json')))
      assert.deepEqual(
        add.find(({ name }: { name: string }) => name === hostOf(1)),
        { name: hostOf(1), type: 'A', ttlS: 3600, data: '127.0.10.1' },
      )
      assert.ok(remove.length > 0)
      await assertDelegated(server, 1, 4, 5, 6, 7, 8)
    }
  })

  test('edges and `doctor` report fewer than two working name servers', async () => {
    const registered = await edgesOn(chain.rpc, chain.addresses)
    const findings = async (roots = [knot]) =>
      (await checkSuffix(suffix, registered, roots, { isPrivate: false, address: addressOf(3) }))?.map(
        ({ cause, isFailing }) => `${isFailing} ${cause}`,
      )
    await stop(1, 4, 5, 6)
    assert.deepEqual(await findings(), [])
    await stop(7)
    assert.match(`${await findings()}`, /^false .* only one name server/)
    await stop(8)
    assert.match(`${await findings()}`, /^true .* no name server/)
    assert.equal(await findings(['127.0.53.9']), undefined)
    const options = {
      suffix,
      chain: { ...chain, endpoints: [chain.rpc], edges: [] },
      registered,
      serving: [],
      roots: [knot],
    }
    await start(2)
    const { state, hint } = delegationResult(
      suffix,
      await checkOpenDelegation(await readParent(suffix, [knot]), options),
    )
    assert.equal(state, 'failed')
    assert.deepEqual(hint.match(/(?<=^add .* A ).*/gm), [2, 3].map(addressOf))
    assert.equal(hint.match(/^remove .* NS /gm)?.length, 6)
    await stop(2)
  })

  test('visitors do not count as lost while a name server that has left still answers', async () => {
    const all = await edgesOn(chain.rpc, chain.addresses)
    const registered = all.filter(({ addresses }) => addresses[0] !== addressOf(8))
    await start(8)
    const options = { suffix, chain: undefined, registered, serving: [], roots: [knot] }
    const check = await checkOpenDelegation(await readParent(suffix, [knot]), options)
    const ofEdge = await checkSuffix(suffix, registered, [knot], { isPrivate: false, address: addressOf(3) })
    await stop(8)
    const { state, what, hint } = delegationResult(suffix, check)
    assert.match(`${state}: ${what}`, /^warning: only name servers that have left .*: 127\.0\.9\.8$/)
    assert.match(hint, /^Keep them running.*^add .* A 127\.0\.9\.3$/ms)
    assert.deepEqual(
      ofEdge?.map(({ cause, isFailing }) => [cause, isFailing]),
      [[what, false]],
    )
  })

  test('a single working edge is added, and no name server is removed', async () => {
    const before = await zoneAt(bind)
    assert.match((await update(bind)).stderr, /only 127\.0\.9\.3 works/)
    const changed = await zoneAt(bind)
    assert.ok(changed.includes(`${hostOf(3)} 3600 IN A ${addressOf(3)}`))
    assert.deepEqual(
      before.filter(line => !changed.includes(line) && !line.includes(' SOA ')),
      [],
    )
  })

  test("the manual's script for other providers replaces all name servers", async () => {
    await start(2)
    assert.equal((await inxt('--check', '--roots', knot)).code, 4)
    const programs = {
      inxt: `exec ${process.execPath} ${inxtPath} "$@" --network network.json --roots ${knot}`,
      provider: `[ $1 = add ] && verb=set || verb=unset; shift
        for words in zone-begin "zone-$verb" zone-commit; do
          [ $words = "zone-$verb" ] && record="$*" || record=
          knotc -b -c knot.conf $words example.org $record || exit
        done`,
    }
    for (const [name, text] of Object.entries(programs))
      await writeFile(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
    const script = (await stepsIn(page, 'Other DNS providers')).map(({ command }) => command).join('\n')
    const variables = [`PATH=${folder}:${process.env['PATH']}`, `HOME=${folder}`]
    outputOf(await ran('env', [...variables, 'sh', '-c', script], { cwd: folder }))
    await assertDelegated(knot, 2, 3)
    assert.deepEqual(await inxt('--check', '--roots', knot), { code: 0, stdout: '', stderr: '' })
  })

  test('with an endpoint that lists few events, the name servers list the edges, and none can hide one', async () => {
    await chain.rpc.call('anvil_mine', ['0x400'])
    const endpoint = await startFreePlan('127.0.0.1', chain.anvil.url, { perSecond: 1000, rangeMax: 1 })
    stack.defer(() => endpoint.close())
    const registered = await edgesOn(chain.rpc, chain.addresses)
    for (const [n, edges] of [
      [2, registered.filter(({ addresses }) => addresses[0] === addressOf(2))],
      [3, registered],
    ] as const) {
      const server = createServer((_, response) => response.end(JSON.stringify({ edges })))
      await listenTcp(server, 'HTTP', { address: addressOf(n), port: 80 })
      stack.defer(() => void server.close())
    }
    await start(5)
    outputOf(await update(knot, '--rpc', endpoint.url))
    await assertDelegated(knot, 2, 3, 5)
  })

  test('edges that cannot sign for the DS record of the suffix are not added', async () => {
    const record = ['example.org', `${suffix}.`, '60', 'DS', '1', '13', '2', 'ab'.repeat(32)]
    for (const words of [
      ['zone-begin', 'example.org'],
      ['zone-set', ...record],
      ['zone-commit', 'example.org'],
    ])
      outputOf(await ran('knotc', ['-b', '-c', join(folder, 'knot.conf'), ...words]))
    const { code, stderr } = await update(knot)
    assert.match(stderr, /with the key of its DS record/)
    assert.equal(code, 2)
  })
})
