// Stops, restarts, and starts that must fail cleanly.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { proofsAt } from '../../services/names/name-records.ts'
import { type Devnet, startDevnet } from '../harness/launcher.ts'
import { type Place, reservePlace } from '../harness/place.ts'
import { inxt, outputOf, processesNaming, projectRoot, ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { edgeView, publish } from './edge-view.ts'
import { digShort } from './tools.ts'

describe('restart', { skip: toolsMissing('dig', 'curl') }, () => {
  let place: Place

  before(async () => {
    place = await reservePlace(2)
  })
  after(async () => {
    await place?.remove()
  })

  test('the printed commands work; Ctrl-C stops all; the next start continues; a dead chain is restarted', async () => {
    const first = await startDevnet(place)
    const before = await first.network()
    const root = await digShort(
      before.edges[0]!.address,
      before.edges[0]!.dnsPort,
      '_dnslink.welcome.inxt',
      'TXT',
    )
    // On a busy machine an edge may be suspected for a moment, so the test waits.
    const addresses = before.edges.map(({ address }) => address).sort()
    await until('an edge finds all others alive', 60_000, async () => {
      const { aliveAddresses } = await edgeView(before.edges[0]!)
      return isDeepStrictEqual(aliveAddresses, addresses) ? true : undefined
    })
    const page = join(place.folder, '.inxt', 'mysite', 'index.html')
    await writeFile(page, 'edited')
    await pasteCommands(first, 'edited')
    await first.printed(/edge 2 .* exited \(SIGKILL\)/)
    const { origin } = new URL((await first.printed(/http:\S+#network/))[0])
    await fetch(`${origin}/devnet/start?edge=2`, { method: 'POST', headers: { origin } })
    await first.printed(/edge 2 .* is starting/)
    assert.equal(await first.stop(), 0)
    assert.deepEqual(await processesNaming(place.folder), [])

    const keys = await Promise.all(before.edges.map(edge => identityOf(edge.number)))
    // All records expire while the edges are off for some days.
    for (const { number } of before.edges)
      await rm(join(place.folder, '.inxt', `edge-${number}`, 'records'), { recursive: true })
    await using otherProgram = createServer().listen(5390, place.address(254))
    await once(otherProgram, 'listening')
    const second = await startDevnet(place)
    try {
      assert.equal(await readFile(page, 'utf8'), 'edited')
      const [link] = await second.printed(/http:\S+#network/)
      assert.notEqual(new URL(link).port, '5390')
      assert.equal((await fetch(link)).status, 200)
      const { edges } = await second.network()
      assert.deepEqual(await Promise.all(edges.map(edge => identityOf(edge.number))), keys)
      await until('the name points to the same content', 60_000, async () => {
        const { address, dnsPort } = edges[1]!
        const found = await digShort(address, dnsPort, '_dnslink.welcome.inxt', 'TXT')
        return isDeepStrictEqual(found, root) || undefined
      })
      assert.equal((await fetchSite(edges[1]!, 'welcome.inxt', '/')).status, 200)
      await until(
        'the name has a record again',
        180_000,
        async () => (await proofsAt(edges[0]!, 'name/inxt/welcome'))[0],
      )

      assert.match(second.output(), /welcome\.localhost:\d+\/ is published/)
      await publish(join(place.folder, '.inxt'), dirname(page), 'welcome')

      const again = await inxt(['devnet', ...place.flags])
      assert.equal(again.code, 1)
      assert.match(again.stderr, /in use by process/)
    } finally {
      second.child.kill('SIGKILL')
      await once(second.child, 'exit')
    }
    await until('the edges of a killed devnet end by themselves', 60_000, async () => {
      const left = (await processesNaming(place.folder)).filter(line => !line.includes('anvil'))
      return left.length === 0 ? true : undefined
    })
    const third = await startDevnet(place)
    const [edge] = (await third.network()).edges
    assert.equal(`${(await fetchSite(edge!, 'welcome.inxt', '/')).body}`, 'edited')

    process.kill((await third.network()).chainPid, 'SIGKILL')
    await until('the chain is started again', 60_000, async () =>
      third.output().includes('was restarted') ? true : undefined,
    )
    const site = join(projectRoot, 'examples', 'sites', 'welcome', 'how')
    const { edges } = await publish(join(place.folder, '.inxt'), site, 'after-the-crash')
    assert.equal(edges.length, 2)
    assert.equal(await third.stop(), 0)
    assert.deepEqual(await processesNaming(place.folder), [])
  })

  /** Runs the commands that the devnet prints. One of them kills an edge. */
  async function pasteCommands(devnet: Devnet, page: string): Promise<void> {
    const commands = devnet.output().match(/(?<=^ {6})(?!http)\S.*/gm)!
    for (const command of commands) outputOf(await ran('sh', ['-c', command], { cwd: projectRoot }), command)
    assert.equal((await fetchSite(devnet.edges[0]!, 'mysite.inxt', '/')).body.toString(), page)
  }

  async function identityOf(number: number): Promise<string> {
    const folder = join(place.folder, '.inxt', `edge-${number}`)
    const [file] = (await readdir(folder)).filter(name => name.startsWith('identity'))
    return readFile(join(folder, file!), 'hex')
  }

  async function expectRefusal(says: RegExp): Promise<void> {
    const { code, stderr } = await inxt(['devnet', ...place.flags])
    assert.equal(code, 1, stderr)
    assert.match(stderr, says)
    assert.equal(stderr.trim().split('\n').length, 3, stderr)
    assert.deepEqual(await processesNaming(place.folder), [])
  }

  test('a port in use: three lines, exit code 1, nothing left running', async () => {
    const port = place.ports.http
    const network = place.flags[place.flags.indexOf('--network') + 1]
    const server = createServer().listen({ host: `127.0.${network}.2`, port })
    await once(server, 'listening')
    await expectRefusal(new RegExp(`127\\.0\\.${network}\\.2:${port} is taken`))
    server.close()
    await once(server, 'close')
  })

  test('a damaged state file: three lines that name it, exit code 1, nothing left running', async () => {
    const chain = join(place.folder, '.inxt', 'chain')
    const [state] = (await readdir(chain)).filter(name => name.endsWith('.json'))
    const whole = await readFile(join(chain, state!))
    await writeFile(join(chain, state!), whole.subarray(0, whole.length / 2))
    await expectRefusal(new RegExp(state!))
    await writeFile(join(chain, state!), whole)
  })

  test('a data folder that cannot be created', async () => {
    await writeFile(join(place.folder, 'file'), '')
    const flags = [...place.flags]
    flags[flags.indexOf('--data') + 1] = join(place.folder, 'file', 'x')
    const { code, stderr } = await inxt(['devnet', ...flags])
    assert.equal(code, 1)
    assert.equal(stderr.trim().split('\n').length, 3, stderr)
  })
})
