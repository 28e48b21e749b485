// `npm run record-release -- COMMIT`: records what a release offers and stores, by running its own program. The
// recording goes into a folder beside this file.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { cp, mkdir, rm, symlink, writeFile } from 'node:fs/promises'
import { hostname, release as kernelVersion } from 'node:os'
import { join } from 'node:path'
import { checkOutEarlier } from '../earlier-checkout.ts'
import { invitationFor, runInxt, startPrivateEdge } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, projectRoot } from '../harness/processes.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { describeCommands, describeExports, describeRoutes, describeSettings } from './describe-interface.ts'
import { folderOfRelease, type RecordedFile } from './recordings.ts'
import * as sample from './sample-network.ts'

const archiveBytesMax = 512 * 1024

const [given, ...others] = process.argv.slice(2)
if (given === undefined || given.startsWith('-') || others.length > 0) {
  console.error('usage: npm run record-release -- COMMIT')
  process.exit(1)
}
enterPrivateNetwork()
process.env['INXT_BUILT'] = 'on'
const git = (...args: string[]): string => execFileSync('git', args, { cwd: projectRoot, encoding: 'utf8' })
const commit = git('rev-parse', '--short=8', '--verify', `${given}^{commit}`).trim()
const { version } = JSON.parse(git('show', `${commit}:package.json`))

await using stack = new AsyncDisposableStack()
const work = await temporaryFolder('record', stack)
const folder = join(work, 'network')
const draft = join(work, 'recording')
for (const path of [folder, draft]) await mkdir(path)
const checkout = await sourcesOf(checkOutEarlier(commit))

const commands = await describeCommands(checkout)
await save('commands.txt', commands.join('\n'))
await save('settings.txt', (await describeSettings(checkout)).join('\n'))
await save('exports.txt', (await describeExports(checkout)).join('\n'))
await save('routes.txt', (await describeRoutes(checkout)).join('\n'))
await recordNetwork(commands.map(line => line.split(':')[0]!))
packNetwork()
await rm(folderOfRelease(version), { recursive: true, force: true })
await cp(draft, folderOfRelease(version), { recursive: true })
console.log(`recorded release ${version} (${commit}) in test/releases/${version}/`)

/** Node.js runs no TypeScript below node_modules, where installed releases are cached. */
async function sourcesOf(installed: string): Promise<string> {
  const copy = join(work, 'checkout')
  const packages = join(installed, 'node_modules')
  await cp(installed, copy, { recursive: true, filter: path => path !== packages })
  await symlink(packages, join(copy, 'node_modules'))
  return copy
}

function save(file: RecordedFile, content: string | object): Promise<void> {
  const text = typeof content === 'string' ? content : JSON.stringify(content, undefined, 2)
  return writeFile(join(draft, file), `${text.replaceAll(folder, sample.folderMark)}\n`)
}

async function recordNetwork(commandNames: readonly string[]): Promise<void> {
  const program = join(checkout, 'cli', 'inxt.mjs')
  const run: sample.RunCommand = async (person, line) => {
    const args = [...sample.argsOf(line), '--json']
    const ran = await runInxt(args, { program, cwd: folder, home: join(folder, person) })
    return JSON.parse(outputOf(ran, `inxt ${args.join(' ')}`))
  }
  await using server = await startPrivateEdge(
    `network create --domain ${sample.suffix} --authority none --ipv6 none --as server`,
    {
      program,
      address: sample.edge.address,
      data: join(folder, 'edge'),
      home: join(work, 'server'),
      set: sample.edgeSettings,
      stopSignal: 'SIGTERM',
    },
  )
  await run('ada', `network join ${await invitationFor('administrator', server)} --as ada`)
  const { previewUrl, token } = await sample.fillNetwork(folder, run, commandNames)
  const visits = await sample.visitNetwork(previewUrl)
  const outputs: Record<string, unknown> = {}
  for (const line of [...sample.dataCommands, ...sample.stateCommands])
    if (commandNames.some(name => `${line} `.startsWith(`${name} `))) outputs[line] = await run('ada', line)
  await save('outputs.json', outputs)
  await save('responses.json', await sample.callPublicRoutes(folder))
  assert.equal(await server.stop(), 0, server.output())
  await save('release.json', { commit, recordedAt: Date.now(), previewUrl, token, visits })
}

/** Packs the data folder and the members' profiles, without the names of this machine. */
function packNetwork(): void {
  const parts = ['edge', 'ada', 'ben']
  // A glob would miss hidden folders, such as that of the upgrade note.
  for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!parts.some(part => path.startsWith(`${part}/`))) continue
    const file = join(folder, path)
    if (!statSync(file).isFile()) continue
    if (/(^|\/)lock$|\.log$/.test(path)) {
      rmSync(file)
      continue
    }
    if (path.endsWith('.json')) {
      const text = readFileSync(file, 'utf8').replaceAll(folder, sample.folderMark)
      // Under the same kernel, the next release would refuse to start without the sandboxes of this machine.
      writeFileSync(file, text.replaceAll(JSON.stringify(kernelVersion()), '"@KERNEL@"'))
    }
    for (const text of [work, projectRoot, `@${hostname()}`])
      assert.ok(!readFileSync(file).includes(text), `${path} contains ${text}`)
  }
  const archive = join(draft, 'data.tar.gz')
  execFileSync(
    'tar',
    ['-czf', archive, '--sort=name', '--owner=0', '--group=0', '--numeric-owner', ...parts],
    { cwd: folder },
  )
  assert.ok(statSync(archive).size <= archiveBytesMax, `the data has ${statSync(archive).size} bytes`)
}
