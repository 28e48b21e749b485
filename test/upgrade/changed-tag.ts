// An edge is upgraded as a container is: it stops, and another release starts on its folder with the same command.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { upgradePaths } from '../../cli/commands/upgrade/upgrade-note.ts'
import { projectRoot as present, until } from '../harness/processes.ts'
import { loadPage } from '../harness/visitor.ts'
import { dropHandshakes, raiseVersion } from '../installation/releases.ts'
import { Servers, serverAt, suffix } from './servers.ts'
import { beginStage } from './visitors.ts'

const address = serverAt(1)
const create = `network create --domain ${suffix} --authority local`

/** The present release is the earlier one here, because the data format must stay the same. */
export async function changeTag(stack: AsyncDisposableStack): Promise<void> {
  const earlier = present
  beginStage('the earlier release creates a network')
  const servers = await openNetwork(earlier, stack)
  const ada = await servers.publisher('ada', [address])
  await ada.changeSite(earlier, 'before')

  beginStage('a release without HTTPS fails, and its restart does not serve')
  const broken = releaseWithoutHttps(servers)
  const instructions = /failed its smoke test: it does not answer over HTTPS.*not converted.*earlier tag/s
  const first = await failsToStart(servers, broken, instructions)
  assert.match(first, /the data of the earlier release is saved/)
  assert.doesNotMatch(await failsToStart(servers, broken, instructions), /is saved|is being upgraded/)

  beginStage('the earlier release has all data')
  await servers.startEdge(earlier, address, create)
  await ada.changeSite(earlier, 'after-failure')

  beginStage('the next release passes, although an origin is dead')
  const next = copyRelease(servers, 'next')
  raiseVersion(next)
  await ada.command(earlier, `proxy gone http://${serverAt(3)} --yes`)
  const upgraded = await servers.startEdge(next, address, create)
  await upgraded.printed(/is saved.*passed its smoke test.*was upgraded from inxt/s)
  assert.doesNotMatch(upgraded.output(), /Nothing was changed/)
  await ada.changeSite(next, 'upgraded')
  await ada.command(next, 'rule add shop block --path /closed/* --yes')
  const restarted = await servers.startEdge(next, address, create)
  await restarted.printed(/Nothing was changed/)

  beginStage('the earlier release has the data and the rules of the next one')
  await servers.startEdge(earlier, address, create)
  assert.equal((await visit('/closed/page')).status, 403)
  assert.equal(`${(await visit('/state')).body}`, 'upgraded 6 6')
  await ada.changeSite(earlier, 'gone-back')
}

/** `earlier` has another data format. */
export async function changeTagWithConversion(earlier: string, stack: AsyncDisposableStack): Promise<void> {
  beginStage('the earlier release creates a network on a small disk')
  const servers = await openNetwork(earlier, stack, '400m')
  const data = join(servers.folder, address)
  mkdirSync(join(servers.folder, 'site', 'functions'), { recursive: true })
  writeFileSync(join(servers.folder, 'site', 'index.html'), 'a page')
  writeFileSync(join(servers.folder, 'site', '_functions.json'), '{}')
  writeFileSync(join(servers.folder, 'site', 'functions', 'word.js'), readsWord)
  await servers.inxt(earlier, 'ada', 'publish site shop --yes')
  await servers.inxt(earlier, 'ada', 'kv put word shop', 'kept')
  await showsWord()

  beginStage('a full disk prevents the conversion')
  await servers.stopAll()
  // Such a release notes itself in the folder, refuses newer data, and has the command that goes back.
  const canRestore = existsSync(upgradePaths(data).note)
  const stores = readFileSync(join(data, 'stores.sqlite'))
  const filler = join(data, 'blocks', 'filler')
  assert.throws(() => execFileSync('dd', ['if=/dev/zero', `of=${filler}`, 'bs=1M'], { stdio: 'ignore' }))
  await failsToStart(servers, present, /cannot be saved before its conversion.*data is unchanged/s)
  assert.deepEqual(readFileSync(join(data, 'stores.sqlite')), stores)
  rmSync(filler)

  beginStage('a release converts the data and fails, and the next one keeps the saved data')
  const broken = releaseWithoutHttps(servers)
  await failsToStart(servers, broken, /Its data was converted.*inxt edge restore --before-upgrade/s)
  const upgraded = await servers.startEdge(present, address, create)
  await upgraded.printed(/data is converted.*was upgraded from inxt /s)
  assert.doesNotMatch(upgraded.output(), /Nothing was changed|is saved/)
  await showsWord()

  beginStage('the saved data is put back')
  const restore = 'edge restore --before-upgrade'
  // An edge in another container has a lock file that names no process here.
  rmSync(join(data, 'lock'))
  await servers.refuses(present, address, restore, /an edge is running/)
  await servers.stopAll()
  if (canRestore) await failsToStart(servers, earlier, /cannot open the newer data/)
  const { newerData } = await servers.inxt(canRestore ? earlier : present, address, restore)
  assert.ok(existsSync(join(newerData, 'stores.sqlite')) && !existsSync(upgradePaths(data).saved))
  await servers.startEdge(earlier, address, create)
  await showsWord()
  assert.equal(`${(await visit('/')).body}`, 'a page')
  await servers.inxt(earlier, 'ada', 'publish site blog --yes')
}

const readsWord = `export default { fetch: async (_, env) => new Response(await env.KV.get('word')) }`

const visit = (path: string) =>
  loadPage({ address, host: `shop.${suffix}`, path, scheme: 'https', rejectUnauthorized: false })

function showsWord(): Promise<boolean> {
  return until('the value is there', 120_000, async () => {
    assert.equal(`${(await visit('/word')).body}`, 'kept')
    return true
  })
}

async function openNetwork(earlier: string, stack: AsyncDisposableStack, diskSize?: string) {
  const servers = await Servers.open(stack)
  if (diskSize !== undefined) {
    const data = join(servers.folder, address)
    mkdirSync(data)
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskSize}`, 'tmpfs', data])
    stack.defer(() => servers.stopAll().then(() => void execFileSync('umount', ['--lazy', data])))
  }
  await servers.startEdge(earlier, address, create)
  const invitation = await servers.invite(earlier, address, 'administrator')
  await servers.inxt(earlier, 'ada', `network join ${invitation} --as ada`)
  return servers
}

function copyRelease({ folder }: Servers, name: string): string {
  const release = join(folder, name)
  for (const path of ['dist', 'package.json', 'cli/inxt.mjs'])
    cpSync(join(present, path), join(release, path), { recursive: true })
  symlinkSync(join(present, 'node_modules'), join(release, 'node_modules'))
  return release
}

function releaseWithoutHttps(servers: Servers): string {
  const release = copyRelease(servers, 'without-https')
  dropHandshakes(release)
  return release
}

/** Returns the output. */
async function failsToStart(servers: Servers, program: string, message: RegExp): Promise<string> {
  await using edge = await servers.launchEdge(program, address, create)
  const ended = once(edge.child, 'close')
  await edge.printed(message)
  assert.deepEqual(await ended, [1, null])
  assert.doesNotMatch(edge.output(), /edge serves|Nothing was changed/)
  return edge.output()
}
