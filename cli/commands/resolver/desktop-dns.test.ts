// Installing on macOS and Windows, with stand-ins for their programs.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { type Desktop, installOnDesktop, uninstallOnDesktop } from './desktop-dns.ts'

const server = { address: '127.0.0.1', port: 53 }
const answers = async (): Promise<void> => {}
const original = { 'Wi-Fi': [], 'USB LAN': ['10.0.0.1', 'fd00::1'] }

async function open(t: TestContext, platform: Desktop['platform']) {
  const root = await mkdtemp(join(tmpdir(), 'inxt-desktop-'))
  t.after(() => rm(root, { recursive: true }))
  const services: Record<string, string[]> = structuredClone(original)
  const calls: string[] = []
  const run: Desktop['run'] = async (program, ...words) => {
    const [action, name = '', ...servers] = words
    const script = program === 'powershell.exe' && Buffer.from(words.at(-1)!, 'base64').toString('utf16le')
    calls.push(script || [program, ...words].join(' '))
    if (action === '-listallnetworkservices')
      return 'An asterisk (*) denotes a disabled service.\nWi-Fi\n*USB LAN\n'
    if (action === '-getdnsservers')
      return `${services[name]!.join('\n') || "There aren't any DNS Servers set."}\n`
    if (action === '-setdnsservers') services[name] = servers.filter(one => one !== 'Empty')
    return ''
  }
  const desktop = {
    platform,
    root,
    folder: join(root, 'data'),
    program: ['node', "R&D/O'Neil/inxt.mjs"],
    run,
  }
  return { desktop, services, calls, plist: join(root, 'Library/LaunchDaemons/inxt-resolver.plist') }
}

test('macOS gets a daemon and the server, and later exactly what it had', async t => {
  const { desktop, services, calls, plist } = await open(t, 'darwin')
  await installOnDesktop(desktop, server, true, answers)
  assert.deepEqual(Object.values(services), [['127.0.0.1'], ['127.0.0.1']])
  assert.match(
    await readFile(plist, 'utf8'),
    /<string>R&amp;D\/O'Neil\/inxt.mjs<\/string>\s+<string>resolver/,
  )
  assert.ok(calls.includes(`launchctl bootstrap system ${plist}`))
  await assert.rejects(installOnDesktop(desktop, server, true, answers), /already/)
  services['Wi-Fi'] = ['9.9.9.9']
  await assert.rejects(uninstallOnDesktop(desktop, false), /Wi-Fi were changed/)
  await uninstallOnDesktop(desktop, true)
  assert.deepEqual([services, existsSync(plist)], [original, false])
})

test('a service that does not answer is removed, and the DNS stays as it is', async t => {
  const { desktop, services, plist } = await open(t, 'darwin')
  const silent = () => Promise.reject(new Fault('net/unreachable', 'no answer'))
  await assert.rejects(installOnDesktop(desktop, server, true, silent), /no answer/)
  assert.deepEqual([services, existsSync(plist)], [original, false])
  await assert.rejects(uninstallOnDesktop(desktop, false), /does not use/)
})

test('Windows gets a task and then a rule for all names, and loses them in the opposite order', async t => {
  const { desktop, calls } = await open(t, 'win32')
  await assert.rejects(installOnDesktop(desktop, { ...server, port: 5300 }, false, answers), /port 53/)
  await installOnDesktop(desktop, server, true, answers)
  await uninstallOnDesktop(desktop, false)
  assert.match(
    calls.join('\n'),
    /^icacls.*-Argument '"R&D\/O''Neil\/inxt.mjs" "resolver".*Start-Sch.*Add-Dns.*Remove-Dns.*Unregister/s,
  )
})
