// A custom domain, from the claim to the page: a real devnet in a network namespace, with a root and two top-level
// domains served by NSD. The edges refuse the domain until its parent delegates it. The commands are those of the
// manual, word for word.

import assert from 'node:assert/strict'
import { cp, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { startNsd } from '../conformance/lab.ts'
import { labAddresses, rootAddresses } from '../conformance/lab-zones.ts'
import { answers, type Namespace, openNamespace } from '../conformance/namespace.ts'
import { labMissing } from '../conformance/tools.ts'
import { type Devnet, startDevnet } from '../harness/launcher.ts'
import { inxtPath, outputOf, projectRoot, type Ran, until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'
import { CommandPool } from './command-pool.ts'

const [one, two] = labAddresses
const edge = '127.0.1.1'
const head = (serial: number): string =>
  `$TTL 300\n@ SOA ns1.nic.lab. hostmaster.nic.lab. ${serial} 3600 600 1209600 60\n`
const servers = `ns1.nic.lab. A ${one}\nns2.nic.lab. A ${two}\n`
const cut = (zone: string): string => `${zone} NS ns1.nic.lab.\n${zone} NS ns2.nic.lab.\n`
const root = `${head(1)}@ NS a.\na. A ${rootAddresses[0]}\n${cut('lab')}${cut('com')}${servers}`
const lab = (serial: number, more: string): string => `${head(serial)}${cut('@')}${servers}${more}`
const com = (serial: number, more: string): string => `${head(serial)}${cut('@')}${more}`

const stack = new AsyncDisposableStack()
const skip = labMissing() || toolsMissing('curl')
let namespace: Namespace
let devnet: Devnet
let pool: CommandPool
const inxt = (...words: string[]): Promise<Ran> =>
  pool.run(words, { cwd: namespace.folder, env: process.env })
/** Adds `text` to the zone of a top-level domain. */
const delegate = async (zone: string, text: string): Promise<void> => {
  await namespace.file(zone, text)
  await namespace.run('kill', ['-HUP', (await readFile(join(namespace.folder, 'lab.pid'), 'utf8')).trim()])
}
const dig = async (...words: string[]): Promise<string> =>
  (await namespace.run('dig', ['+tries=3', '+time=5', ...words])).stdout

describe('a custom domain', { skip }, () => {
  before(async () => {
    namespace = await openNamespace([...rootAddresses, ...labAddresses], one, stack)
    pool = stack.use(new CommandPool(namespace.launch.inside))
    await startNsd(namespace, 'root', rootAddresses, new Map([['.', await namespace.file('root', root)]]))
    const zones = new Map([
      ['lab', await namespace.file('lab', lab(1, ''))],
      ['com', await namespace.file('com', com(1, ''))],
    ])
    await startNsd(namespace, 'lab', [one, two], zones)
    await answers(namespace, 'lab', one, 'lab')
    const ports = ['--dns-port', '53', '--http-port', '80']
    const flags = ['--data', join(namespace.folder, '.inxt'), '--edges', '2', ...ports]
    devnet = stack.use(await startDevnet({ ...namespace.launch, flags, hasExamples: true }))
  })
  after(() => stack.disposeAsync())

  test('a claim takes effect when the parent delegates the domain', async () => {
    const claim = await inxt('domain', 'claim', 'shop.lab', 'welcome', '--yes', '--json')
    assert.equal(claim.code, 0, claim.stderr)
    const named = JSON.parse(claim.stdout).servers as { host: string; addresses: string[] }[]
    assert.equal(named.length, 2)
    assert.match(await dig(`@${edge}`, 'shop.lab', 'A'), /status: REFUSED/)
    assert.match((await inxt('domain', 'show', 'shop.lab')).stdout, /has no name servers at its parent/)

    const watching = inxt('domain', 'claim', 'shop.lab', 'welcome', '--watch')
    const glue = named.map(({ host, addresses }) => `shop NS ${host}.\n${host}. A ${addresses[0]}\n`)
    await delegate('lab', lab(2, `${glue.join('')}shop DS 4711 13 2 ${'ab'.repeat(32)}\n`))
    await until('the domain', 60_000, async () =>
      /^127/m.test(await dig(`@${edge}`, '+short', 'www.shop.lab', 'A')) ? true : undefined,
    )
    assert.match(
      await dig(`@${edge}`, 'shop.lab', 'NS'),
      new RegExp(`flags: qr aa.*NS\\s${named[0]!.host}\\.`, 's'),
    )
    const page = [
      '-s',
      '-o',
      '/dev/null',
      '-w',
      '%{http_code}',
      '-H',
      'Host: www.shop.lab',
      `http://${edge}/`,
    ]
    assert.equal((await namespace.run('curl', page)).stdout, '200')
    assert.match((await watching).stdout, /shop\.lab shows the site/)
    const shown = (await inxt('domain', 'show', 'shop.lab')).stdout
    assert.match(shown, /is delegated to the name servers of 0x/)
    assert.match(shown, /shop\.lab has a DS record at its parent that matches no key of its zone/)
    assert.match(
      (await inxt('status')).stdout,
      /shop\.lab \(welcome\) has a DS record at its parent that matches no key/,
    )

    assert.equal((await inxt('domain', 'release', 'shop.lab', '--yes')).code, 0)
    await until('the end', 60_000, async () =>
      /status: REFUSED/.test(await dig(`@${edge}`, 'shop.lab', 'A')) ? true : undefined,
    )
  })

  test('the documented commands, word for word: publish, claim, delegate, sign, keep', async () => {
    const read = (path: string): Promise<string> => readFile(join(projectRoot, path), 'utf8')
    const page = (await read('docs/domains.md')) + (await read('docs/domains/dnssec.md'))
    const commands = ['publish', 'domain claim', 'domain show', 'domain zone publish', 'domain zone keep']
    const [publish, claim, show, publishZone, keepZone] = commands.map(
      command => new RegExp(`^inxt ${command} .*`, 'm').exec(page)![0],
    )
    const typed = async (line: string | undefined): Promise<string> => {
      const words = `inxt() { ${process.execPath} ${inxtPath} "$@"; }\nexport XDG_CONFIG_HOME=$PWD/settings\n${line}`
      return outputOf(await namespace.run('sh', ['-c', words]), line)
    }
    await cp(join(projectRoot, 'examples', 'sites', 'welcome'), join(namespace.folder, 'mysite'), {
      recursive: true,
    })
    await namespace.file('example.com.zone', `${head(1)}@ NS ns1\n@ MX 10 mail\nmail A 192.0.2.25\n`)

    await typed(publish)
    // Without a terminal nobody can confirm.
    const named = await typed(claim!.replace('mysite', 'mysite --yes'))
    const glue = [...named.matchAll(/^ *(\S+\.example\.com) +(\S+)$/gm)]
    assert.equal(glue.length, 2, named)
    const delegation = glue
      .map(([, host, address]) => `example NS ${host}.\n${host}. A ${address}\n`)
      .join('')
    await delegate('com', com(2, delegation))
    await until('the domain', 60_000, async () =>
      /^127/m.test(await dig(`@${edge}`, '+short', 'example.com', 'A')) ? true : undefined,
    )
    const shown = await typed(show)
    assert.match(shown, /no DS: the zone is treated as unsigned/)
    assert.doesNotMatch(shown, /change to/)
    const [, movedHost, movedTo] = glue[1]!
    await delegate('com', com(3, delegation.replace(`A ${movedTo}\n`, 'A 127.9.9.9\n')))
    const advice = new RegExp(`${movedHost} +127\\.9\\.9\\.9 +\\d`)
    await until('advice on the dead glue', 60_000, async () => advice.exec(await typed(show)) ?? undefined)
    await delegate('com', com(4, delegation))

    const printed = await typed(publishZone)
    const ds = [...printed.matchAll(/^ *example\.com\. IN (DS .*)$/gm)].map(
      ([, record]) => `example ${record}\n`,
    )
    assert(ds.length > 0, printed)
    await delegate('com', com(5, `${delegation}${ds.join('')}`))
    await until('the DS', 60_000, async () =>
      (await dig(`@${one}`, '+short', 'example.com', 'DS')) === '' ? undefined : true,
    )
    assert.match(await typed(show), /It matches a key of the served zone/)
    const anchor = ds[0]!.replace(
      /^example DS (\d+) (\d+) (\d+) (.*)\n$/,
      '"example.com." static-ds $1 $2 $3 "$4";',
    )
    await namespace.file('anchor', `trust-anchors { ${anchor} };\n`)
    for (const question of [
      ['example.com', 'A'],
      ['www.example.com', 'A'],
      ['example.com', 'MX'],
    ]) {
      const words = [`@${edge}`, '-a', 'anchor', '+root=example.com', ...question]
      assert.match((await namespace.run('delv', words)).stdout, /; fully validated/, question.join(' '))
    }
    assert.match(await typed(keepZone), /nothing to do/)
  })

  test('an edge is admitted by its key, and its owner is told when it is gone', async () => {
    const { address, pid } = (await devnet.network()).edges[1]!
    const claim = outputOf(await inxt('domain', 'claim', 'own.lab', 'welcome', '--yes', '--json'))
    const named = JSON.parse(claim).servers as { host: string }[]
    await delegate(
      'lab',
      lab(3, named.map(({ host }) => `own NS ${host}.\n${host}. A ${address}\n`).join('')),
    )
    const leadsTo = async (): Promise<string> => (await dig(`@${edge}`, '+short', 'own.lab', 'A')).trim()
    await until('the domain', 60_000, async () => (await leadsTo()) || undefined)
    // Without --edges, the trusted edges of the site sign.
    outputOf(await inxt('domain', 'dns', 'sign', 'own.lab'))
    const { code, stderr } = await inxt('domain', 'dns', 'sign', 'own.lab', '--edges', address)
    assert.equal(code, 0, stderr)
    assert.match(stderr, /Now admitted by key/)
    await until('the admitted edge alone', 60_000, async () => (await leadsTo()) === address || undefined)
    assert.doesNotMatch((await inxt('domain', 'show', 'own.lab')).stdout, /admits/)

    process.kill(pid, 'SIGSTOP')
    try {
      const cause = new RegExp(`one of the edges that own.lab admits is left: ${address} is down`)
      await until('the warning', 90_000, async () => {
        return cause.exec((await inxt('domain', 'show', 'own.lab')).stdout) ?? undefined
      })
      const doctor = await inxt('doctor', 'own.lab', '--roots', rootAddresses[0]!, '--json')
      assert.match(JSON.parse(doctor.stdout).verdict.readers.what, cause)
    } finally {
      process.kill(pid, 'SIGCONT')
    }
  })
})
