// `npm run test:long -- company-move`: a company moves 20 zones to a private network of two servers as docs/domains.md
// says, and then replaces a server. A validating Unbound is asked for all their records throughout. Everything runs in
// a network namespace without a route out.

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { ListedDomain } from '../../client/domains/domain-overview.ts'
import { AnswerWatcher, askAll } from '../e2e/answer-watcher.ts'
import { recordIn, resolverAddress } from '../e2e/domain-lab.ts'
import { authorityAddress, authorityResolver, startHttps } from '../e2e/https-lab.ts'
import { projectRoot, until } from '../harness/processes.ts'
import { searchPath } from '../tools.ts'
import { useBuild } from '../use-build.ts'
import { Internet, nsRecords, registeredZones } from './internet.ts'
import { Servers, serverAddresses, suffix } from './servers.ts'
import {
  companyZones,
  isWithin,
  mainZone,
  missingQuestions,
  recordQuestions,
  signedZone,
  subdomain,
} from './zones.ts'

process.env['PATH'] = searchPath
useBuild()

const commandsMax = 5
const pair = [`a.ns.${suffix}`, `b.ns.${suffix}`]
const questions = [...recordQuestions, ...missingQuestions]
const allZones = companyZones.map(({ name }) => name)
/** The old provider has this host, but the export lacks it. */
const forgottenHost = `timesheets.${mainZone}`

/** Returns the commands in the numbered steps of the guide, in their order. */
async function commandsOfGuide(): Promise<string[]> {
  const page = await readFile(join(projectRoot, 'docs', 'domains.md'), 'utf8')
  const [steps] = /^1\. .*?(?=\n\n[^\d ])/ms.exec(page.slice(page.indexOf('\n## Move a domain\n')))!
  return steps.match(/inxt domain [^`\n]+/g)!
}

describe('a company moves all its domains', () => {
  const stack = new AsyncDisposableStack()
  let internet: Internet
  let servers: Servers
  let watcher: AnswerWatcher
  /** Commands of the guide that have not run yet. */
  let remaining: string[]
  let newDs: string
  let secureZones = [signedZone]

  /** Runs the next command of the guide, which must succeed at the first attempt. */
  async function nextStep(expected: string): Promise<string> {
    const command = remaining.shift()!
    assert.ok(command.startsWith(`inxt domain ${expected}`), `The next command of the guide is ${command}.`)
    const output = await internet.type(command)
    console.log(`$ ${command}${output}`)
    return output
  }

  async function listed(): Promise<ListedDomain[]> {
    return JSON.parse(await internet.type('inxt domain list --json')).domains
  }

  async function passesZonemaster(options = ''): Promise<void> {
    const report = await internet.type(
      `zonemaster-cli --no-ipv6 --no-progress --level INFO ${options} ${signedZone}`,
    )
    console.log(report.match(/^.*(WARNING|ERROR|CRITICAL).*/gm)?.join('\n') ?? 'Zonemaster has no warning.')
    assert.match(report, new RegExp(`INFO.*${pair[0]}`))
    assert.doesNotMatch(report, /ERROR|CRITICAL/)
  }

  /** Returns the DS record that a registry derives from the CDS records at a server, and from the CDNSKEY records. */
  async function dsFromChild(zone: string, server: string): Promise<string> {
    const words = ['DNSKEY', 'CDS', 'CDNSKEY'].flatMap(type => [zone, type])
    const records = await internet.dig(server, '+dnssec', '+noall', '+answer', ...words)
    await internet.namespace.file('child', records)
    // A registry without a DS record takes the first one on trust (RFC 8078 §3), and only verifies the signatures.
    const offered = records
      .match(/^.*\sIN\sCDS\s.*\n/gm)
      ?.join('')
      .replaceAll('CDS', 'DS')
    assert.ok(offered, `${zone} has no CDS record at ${server}`)
    await internet.namespace.file('trusted', zone === signedZone ? newDs : offered)
    const derive = (option: string) =>
      internet.type(`dnssec-cds ${option} -s -604800 -f child -d trusted ${zone}`)
    const fromCds = await derive('')
    assert.match(records, /\sIN\sCDNSKEY\s/)
    assert.equal(await derive('-D'), fromCds)
    return fromCds
  }

  before(async () => {
    remaining = await commandsOfGuide()
    internet = await Internet.open(stack, [...serverAddresses, authorityAddress, authorityResolver])
    await internet.addAtProvider(mainZone, [`${forgottenHost}. A 60.1.1.10`])
    await internet.startResolver(authorityResolver)
    servers = new Servers(internet, stack, (await startHttps(internet.namespace)).env)
    await servers.create()
    await servers.join(1)
    watcher = new AnswerWatcher(internet, questions, question => {
      const name = question.split(' ')[0]!
      const [zone] = allZones.filter(zone => isWithin(name, zone)).sort((a, b) => b.length - a.length)
      return secureZones.includes(zone!)
    })
    stack.defer(() => watcher.stop())
    watcher.start(resolverAddress)
  })
  after(() => stack.disposeAsync())

  test('the old provider has all records, and none of the missing ones', async () => {
    await watcher.passed()
    assert.equal(companyZones.length, 20)
    for (const { question, text } of watcher.first!)
      assert.match(text, recordQuestions.includes(question) ? /^NOERROR\n/ : /^(NOERROR|NXDOMAIN)$/, question)
  })

  test('one command adds all zones, and asks for one pair of name servers, no glue and no TXT record', async () => {
    assert.ok(remaining.length <= commandsMax, `The guide has ${remaining.length} commands.`)
    const added = await nextStep('add')
    assert.match(added, /20 added, 0 already there, 0 failed/)
    assert.deepEqual([...new Set(added.match(/\S+\.ns\.\S+|\bns\d\.[0-9a-f]{32}\S+/g))], pair)
    assert.doesNotMatch(added, /glue|IN TXT|IN CNAME/)
    assert.deepEqual(added.match(/(?<=^ *)\S+(?= .*needs:$)/gm), [signedZone])
    newDs = recordIn(added, 'DS')
    await internet.addAtProvider(signedZone, [recordIn(added, 'DNSKEY')])
    await internet.register({ [signedZone]: { ds: [await internet.dsOf(signedZone), newDs] } })
    await watcher.passed()
  })

  test('the check and Zonemaster find no problem before the name servers change', async () => {
    const checked = await nextStep('check')
    assert.equal(checked.match(/✔ .* not moved yet, \d+ record sets? compared/g)?.length, 20)
    await passesZonemaster(`--ns ${pair.join(' --ns ')} --ds ${newDs.trim().split(' ').slice(3).join()}`)
    const delegations = (await listed()).filter(({ parent }) => !parent).map(({ delegation }) => delegation)
    assert.deepEqual(delegations, Array(19).fill('elsewhere'))
    await watcher.passed()
  })

  test('the name servers change, and the list shows the state of each domain', async () => {
    await internet.register(
      Object.fromEntries(registeredZones.map(zone => [zone, { ns: nsRecords(zone, pair) }])),
    )
    await watcher.passed()
    assert.equal((await nextStep('check')).match(/✔ \S+ +at the edges/g)?.length, 20)
    const rows = (await nextStep('list')).trim().split('\n').slice(1)
    const stateOf = (zone: string): string[] => [
      zone === subdomain ? `as for ${mainZone}` : 'the edges',
      zone === signedZone ? 'on' : 'signed, no DS record',
    ]
    assert.deepEqual(
      rows.map(row => row.trim().split(/ {2,}/)).sort(),
      allZones.map(zone => [zone, ...stateOf(zone)]).sort(),
    )
  })

  test('the old provider stops, and its keys are dropped', async () => {
    await watcher.passed()
    await internet.stopProvider()
    await internet.register({ [signedZone]: { ds: [newDs] } })
    await watcher.passed()
    const finished = await nextStep('dns sign --alone')
    assert.match(finished, /example\.org +publishes only its own keys/)
    assert.ok(finished.includes(`were removed from ${mainZone}`), finished)
    assert.deepEqual(remaining, [])
    await watcher.passed()
    await passesZonemaster()
  })

  test('the statistics reveal the record that the export lacked', async () => {
    assert.match(await internet.dig(resolverAddress, forgottenHost, 'A'), /NXDOMAIN/)
    const shown = await internet.type(`inxt domain queries ${mainZone}`)
    assert.match(shown, new RegExp(`^ *${forgottenHost} +\\d+ +A +no such name`, 'm'))
  })

  test('registries turn DNSSEC on from the CDS records', async () => {
    const ds = new Map<string, string>()
    for (const zone of registeredZones) {
      ds.set(zone, await dsFromChild(zone, serverAddresses[0]))
      assert.equal(await dsFromChild(zone, serverAddresses[1]), ds.get(zone))
    }
    assert.equal(ds.get(signedZone)!.toLowerCase(), newDs.toLowerCase())
    await internet.register(Object.fromEntries([...ds].map(([zone, record]) => [zone, { ds: [record] }])))
    await watcher.passed()
    secureZones = registeredZones
    await watcher.passed()
  })

  test('the subdomain gets its DS record when the parent no longer names the old provider', async () => {
    await internet.answered(resolverAddress, `git.${subdomain} A`, / ad;/)
    await watcher.passed()
    secureZones = allZones
    await watcher.passed()
  })

  test('no zone has caused an order of a certificate, not even for a visitor', async () => {
    const curl = `curl -sS --noproxy '*' -m 30 --cacert roots.pem --connect-to ::${serverAddresses[0]}:`
    const visit = (host: string) => internet.try(`${curl} https://${host}/`)
    const orders = async () => (await internet.namespace.logOf('pebble')).match(/Added order/g)?.length ?? 0
    for (const host of [mainZone, `www.${mainZone}`, 'example-mail.com', 'www.example-mail.com'])
      assert.notEqual((await visit(host)).code, 0, host)
    assert.equal(await orders(), 0)
    // This shows that the edges can order one.
    await visit(suffix)
    assert.ok((await orders()) > 0)
  })

  test('a server is replaced without a change in the parent zones', async t => {
    const versions = await internet.parentVersions()
    const printed = [await servers.join(2)]
    await watcher.passed()
    printed.push(await servers.retire(1))
    await watcher.passed()
    assert.doesNotMatch(printed.join(), /at the registrar of/)

    const staying = [serverAddresses[0], serverAddresses[2]]
    await until('the pair has the addresses of the remaining servers', 60_000, async () => {
      const found = await internet.dig(resolverAddress, '+short', ...pair.flatMap(host => [host, 'A']))
      assert.deepEqual(found.trim().split('\n').sort(), staying)
      return true
    })
    const [atOld, atNew] = await Promise.all(staying.map(server => askAll(internet, server, questions)))
    assert.equal(atNew!.length, questions.length)
    assert.deepEqual(atNew, atOld)
    assert.match(await internet.type('inxt domain check'), /No problem was found in 20 domains/)
    assert.deepEqual(
      (await listed()).map(({ delegation, dnssec, sites, problem }) => [delegation, dnssec, sites, problem]),
      Array(20).fill(['edges', 'secure', [], undefined]),
    )
    await watcher.passed()
    assert.deepEqual(await internet.parentVersions(), versions)
    t.diagnostic(`The resolver answered ${questions.length} questions ${watcher.rounds} times.`)
  })
})
