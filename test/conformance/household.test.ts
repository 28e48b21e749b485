// The local resolver and a device, each in a network namespace, joined by a cable.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inxtPath, until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'
import { type Namespace, openNamespace } from './namespace.ts'
import { namespaceMissing } from './tools.ts'

const skip = namespaceMissing() || toolsMissing('dig', 'curl')
const configuration = `
listen: ["0.0.0.0:53", "[::]:53"]
allow: [10.9.0.0/24, "fd00::/64", "fe80::2"]
queryLog: clients
rules: ["||games.example^$dnsrewrite=192.0.2.1"]
clients:
  - { name: Tablet, addresses: [02-00-5E-10-00-01], rules: ["||games.example^"] }
`

async function ip(namespace: Namespace, ...commands: string[]): Promise<void> {
  const { code, stderr } = await namespace.run('ip', [
    '-batch',
    await namespace.file('ip', commands.join('\n')),
  ])
  assert.equal(code, 0, stderr)
}

test('a device has its rules at each of its addresses, from the first query', { skip }, async () => {
  await using stack = new AsyncDisposableStack()
  const home = await openNamespace([], '127.0.0.1', stack)
  const device = await openNamespace([], '127.0.0.1', stack)
  const addresses = (host: number): string[] => [
    `addr add 10.9.0.${host}/24 dev lan`,
    `addr add fd00::${host}/64 dev lan nodad`,
    `addr add fe80::${host}/64 dev lan nodad`,
    'link set lan addrgenmode none',
    'link set lan up',
  ]
  await ip(
    home,
    `link add lan type veth peer name lan address 02:00:5e:10:00:01 netns ${device.name}`,
    ...addresses(1),
  )
  await ip(device, ...addresses(2))
  const inxt = [`XDG_CACHE_HOME=${home.folder}`, `XDG_CONFIG_HOME=${home.folder}`, process.execPath, inxtPath]
  const [config, hints] = [
    await home.file('resolver.yaml', configuration),
    await home.file('hints', '. 300 NS ns.root.\nns.root. 300 A 127.0.0.9\n'),
  ]
  await home.start('resolver', 'env', [
    ...inxt,
    'resolver',
    '--config',
    config,
    '--root-hints',
    hints,
    '--router',
    'never',
  ])
  await until(
    'the resolver',
    120_000,
    async () => /ready: /.test(await home.logOf('resolver').catch(() => '')) || undefined,
  )
  const ask = async (from: Namespace, words: string): Promise<string> =>
    (await from.run('dig', `+short +tries=1 +time=30 ${words} games.example`.split(' '))).stdout.trim()

  for (const server of ['127.0.0.1', 'fe80::1%lan'])
    assert.equal(await ask(home, `@${server}`), '192.0.2.1', server)
  for (const server of ['10.9.0.1', 'fd00::1', 'fe80::1%lan'])
    for (const transport of ['+notcp', '+tcp'])
      assert.equal(await ask(device, `${transport} @${server}`), '0.0.0.0', `${server} ${transport}`)
  // The device knows the resolver by now, so its query is the first packet from the new address.
  await ip(device, 'addr add fd00::77/64 dev lan nodad')
  assert.equal(await ask(device, '-b fd00::77 @fd00::1'), '0.0.0.0')

  const page = async (path: string): Promise<string> =>
    (await home.run('curl', ['-s', `http://127.0.0.1:5380${path}`])).stdout
  assert.match(await page('/why?name=games.example&client=02:00:5e:10:00:01'), /"security": ?"blocked"/)
  await until(
    'the log by the name of the device',
    60_000,
    async () => (await page('/queries?search=tablet')).includes('fd00::77') || undefined,
  )

  await ip(device, 'link set lan address 02:00:5e:10:00:02', 'addr add 10.9.0.3/24 dev lan')
  assert.equal(await ask(device, '-b 10.9.0.3 @10.9.0.1'), '192.0.2.1')
})
