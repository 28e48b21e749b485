// An edge in a home network has its ports forwarded by a router that offers UPnP and no NAT-PMP.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { namespaceMissing } from '../conformance/tools.ts'
import { projectRoot, ran } from '../harness/processes.ts'

const [router, home, external] = ['192.168.77.1', '192.168.77.2', '198.51.100.7']

test('a router with UPnP forwards the ports of an edge', { skip: namespaceMissing() }, async t => {
  const names = ['router', 'home'].map(name => `inxt-${name}-${process.pid}`) as [string, string]
  const inside = (name: string, program: string, ...words: string[]): string[] => [
    'netns',
    'exec',
    name,
    process.execPath,
    join(projectRoot, 'test', 'e2e', program),
    ...words,
  ]
  const ip = async (...words: string[]): Promise<void> => {
    const { code, stderr } = await ran('ip', words)
    assert.equal(code, 0, `ip ${words.join(' ')}: ${stderr}`)
  }
  t.after(async () => {
    for (const name of names) await ran('ip', ['netns', 'del', name])
  })
  for (const name of names) await ip('netns', 'add', name)
  await ip('-n', names[0], 'link', 'add', 'lan', 'type', 'veth', 'peer', 'name', 'eth0', 'netns', names[1])
  for (const [name, device, address] of [
    [names[0], 'lan', router],
    [names[1], 'eth0', home],
  ] as const) {
    await ip('-n', name, 'addr', 'add', `${address}/24`, 'dev', device)
    await ip('-n', name, 'link', 'set', device, 'up')
  }
  await ip('-n', names[1], 'route', 'add', 'default', 'via', router)
  const child = spawn('ip', inside(names[0], 'upnp-router.ts', router, external))
  t.after(() => child.kill())
  const lines: string[] = []
  child.stdout.on('data', text => lines.push(...`${text}`.trim().split('\n')))
  await once(child.stdout, 'data', { signal: AbortSignal.timeout(60_000) })
  const { code, stderr } = await ran('ip', inside(names[1], 'map-ports.ts', external, home))
  assert.equal(code, 0, stderr)
  const mapped = [`TCP ${home}:5300 5300`, `TCP ${home}:4001 4001`]
  mapped.push(`UDP ${home}:5300 5300`, `UDP ${home}:4001 4001`)
  const removed = ['TCP 5300', 'TCP 4001', 'UDP 5300', 'UDP 4001'].map(what => `removed ${what}`)
  const expected = ['ready', ...mapped, ...removed]
  await eventually('the mappings are removed', () => lines.length >= expected.length)
  assert.deepEqual(lines.toSorted(), expected.toSorted())
  assert.match(stderr, /"ports":"80\/tcp".*the router does not forward all ports/)
})
