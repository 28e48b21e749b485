// `npm run test:long -- company-move`: a company moves 20 zones to a private network of two servers as docs/domains.md
// says. Ada begins with the previous release, and leaves with her laptop. Ben finishes the move, replaces a server,
// undoes a release, rolls keys and moves two signed domains out. A validating Unbound is asked for all records
// throughout. Everything runs in a network namespace without a route out.

import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { ListedDomain } from '../../client/domains/domain-overview.ts'
import { AnswerWatcher, askAll } from '../e2e/answer-watcher.ts'
import { providerAddress, recordIn, resolverAddress } from '../e2e/domain-lab.ts'
import { authorityAddress, authorityResolver, startHttps } from '../e2e/https-lab.ts'
import { checkOutEarlier, previousRelease } from '../earlier-checkout.ts'
import { until } from '../harness/processes.ts'
import { assertOutput, type Step, stepsIn } from '../manual/examples.ts'
import { searchPath } from '../tools.ts'
import { useBuild } from '../use-build.ts'
import { Internet, nsRecords, registeredZones } from './internet.ts'
import { rollKey, servedKeys, shortenRollovers } from './rollover.ts'
import { Servers, serverAddresses, suffix } from './servers.ts'
import {
  companyZones,
  earlierSignedZone,
  earlierZones,
  isWithin,
  mainZone,
  missingQuestions,
  providerHosts,
  recordQuestions,
  releasedZones,
  signedZone,
  signedZones,
  subdomain,
} from './zones.ts'

process.env['PATH'] = searchPath
useBuild()

const earlierProgram = join(checkOutEarlier(previousRelease), 'cli', 'inxt.mjs')
const commandsMax = 5
const pair = [`a.ns.${suffix}`, `b.ns.${suffix}`]
/** The servers after the replacement. */
const staying = [serverAddresses[0], serverAddresses[2]]
const questions = [...recordQuestions, ...missingQuestions]
const allZones = companyZones.map(({ name }) => name)
/** The old provider has this host, but the export lacks it. */
const forgottenHost = `timesheets.${mainZone}`

function zoneOf(question: string): string {
  return allZones
    .filter(zone => isWithin(question.split(' ')[0]!, zone))
    .sort((a, b) => b.length - a.length)[0]!
}

describe('a company moves all its domains', () => {
  const stack = new AsyncDisposableStack()
  let internet: Internet
  let servers: Servers
  let watcher: AnswerWatcher
  /** Watcher of `releasedZones`, which pauses while no server is meant to answer for them. */
  let releaseWatcher: AnswerWatcher
  /** Commands of the guide that have not run yet. */
  let remaining: Step[]
  /** DS records of the edges' first keys for `signedZones`. */
  const newDs = new Map<string, string>()
  let secureZones = signedZones

  const passed = () => Promise.all([watcher, releaseWatcher].map(one => one.passed()))
  /** Ada's laptop is the machine `ada`, and Ben's is the default one. */
  const asEarlierAda = (args: string) => internet.type(`${process.execPath} ${earlierProgram} ${args}`, 'ada')

  function watch(isWatched: (zone: string) => boolean): AnswerWatcher {
    const own = questions.filter(question => isWatched(zoneOf(question)))
    const started = new AnswerWatcher(internet, own, question => secureZones.includes(zoneOf(question)))
    stack.defer(() => started.stop())
    started.start(resolverAddress)
    return started
  }

  /** Gives the old provider and the registrar the records that `inxt domain add` has printed. */
  async function announceKeys(zone: string, printed: string): Promise<void> {
    const own = printed
      .split('\n')
      .filter(line => line.includes(`${zone}.`))
      .join('\n')
    newDs.set(zone, recordIn(own, 'DS'))
    await internet.addAtProvider({ [zone]: [recordIn(own, 'DNSKEY')] })
    await internet.register({ [zone]: { ds: [await internet.dsOf(zone), newDs.get(zone)!] } })
  }

  /** Runs the next command of the guide, which must succeed at the first attempt. */
  async function nextStep(expected: string, machine?: string): Promise<string> {
    const step = remaining.shift()!
    const { command } = step
    assert.ok(command.startsWith(`inxt domain ${expected}`), `The next command of the guide is ${command}.`)
    const output = await internet.type(command, machine)
    console.log(`$ ${command}${output}`)
    assertOutput(step, output)
    return output
  }

  async function follow(page: string, section: string): Promise<void> {
    for (const step of await stepsIn(page, section)) assertOutput(step, await internet.type(step.command))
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
    await internet.namespace.file('trusted', newDs.get(zone) ?? offered)
    const derive = (option: string) =>
      internet.type(`dnssec-cds ${option} -s -604800 -f child -d trusted ${zone}`)
    const fromCds = await derive('')
    assert.match(records, /\sIN\sCDNSKEY\s/)
    assert.equal(await derive('-D'), fromCds)
    return fromCds
  }

  before(async () => {
    remaining = await stepsIn('domains.md', 'Move a domain')
    internet = await Internet.open(stack, [...serverAddresses, authorityAddress, authorityResolver])
    await internet.addAtProvider({ [mainZone]: [`${forgottenHost}. A 60.1.1.10`] })
    await internet.startResolver(authorityResolver)
    servers = new Servers(internet, stack, (await startHttps(internet.namespace)).env, earlierProgram)
    await asEarlierAda(`network join ${await servers.create()} --as ada`)
    await servers.join(1)
    watcher = watch(zone => !releasedZones.includes(zone))
    releaseWatcher = watch(zone => releasedZones.includes(zone))
  })
  after(() => stack.disposeAsync())

  test('the old provider has all records, and none of the missing ones', async () => {
    await passed()
    assert.equal(companyZones.length, 20)
    for (const { question, text } of [...watcher.first!, ...releaseWatcher.first!])
      assert.match(text, recordQuestions.includes(question) ? /^NOERROR\n/ : /^(NOERROR|NXDOMAIN)$/, question)
  })

  test('the previous release adds the first zones, and the servers are upgraded', async () => {
    const files = companyZones.flatMap(({ name, file }) =>
      earlierZones.includes(name) ? `exports/${file}` : [],
    )
    await internet.type(`mkdir earlier-exports && cp ${files.join(' ')} earlier-exports`)
    const added = await asEarlierAda('domain add ./earlier-exports')
    assert.match(added, /4 added, 0 already there, 0 failed/)
    await announceKeys(earlierSignedZone, added)
    await asEarlierAda('domain dns sign --all --from-team')
    await servers.upgrade(0)
    await servers.upgrade(1)
    const invitation = await internet.type('inxt network invite administrator', 'ada')
    await internet.type(`inxt network join ${invitation.trim()} --as ben`)
    await passed()
  })

  test('one command adds the rest, and asks for one pair of name servers, no glue and no TXT record', async () => {
    assert.ok(remaining.length <= commandsMax, `The guide has ${remaining.length} commands.`)
    const added = await nextStep('add', 'ada')
    assert.match(added, /16 added, 4 already there, 0 failed/)
    assert.deepEqual([...new Set(added.match(/\S+\.ns\.\S+|\bns\d\.[0-9a-f]{32}\S+/g))], pair)
    assert.doesNotMatch(added, /glue|IN TXT|IN CNAME/)
    assert.deepEqual(added.match(/(?<=^ *)\S+(?= .*needs:$)/gm), signedZones.toSorted())
    await announceKeys(signedZone, added)
    await passed()
  })

  test('the check and Zonemaster find no problem before the name servers change', async () => {
    const checked = await nextStep('check')
    assert.equal(checked.match(/✔ .* not moved yet, \d+ record sets? compared/g)?.length, 20)
    await passesZonemaster(
      `--ns ${pair.join(' --ns ')} --ds ${newDs.get(signedZone)!.trim().split(' ').slice(3).join()}`,
    )
    const delegations = (await listed()).filter(({ parent }) => !parent).map(({ delegation }) => delegation)
    assert.deepEqual(delegations, Array(19).fill('elsewhere'))
    await passed()
  })

  test('the name servers change, and the list shows the state of each domain', async () => {
    await internet.register(
      Object.fromEntries(registeredZones.map(zone => [zone, { ns: nsRecords(zone, pair) }])),
    )
    await passed()
    assert.equal((await nextStep('check')).match(/✔ \S+ +at the edges/g)?.length, 20)
    const rows = (await nextStep('list')).trim().split('\n').slice(1)
    const stateOf = (zone: string): string[] => [
      zone === subdomain ? `as for ${mainZone}` : 'the edges',
      signedZones.includes(zone) ? 'on' : 'signed, no DS record',
    ]
    assert.deepEqual(
      rows.map(row => row.trim().split(/ {2,}/)).sort(),
      allZones.map(zone => [zone, ...stateOf(zone)]).sort(),
    )
  })

  // `inxt doctor` visits the suffix, so this test comes before its first use.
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

  test('Ada gives her keys to the team, and leaves with her laptop', async () => {
    const onLaptops = async () => {
      const { stdout } = await internet.try('inxt doctor')
      assert.match(stdout, /2 of 2 edges answer/)
      return /only a member's machine has the keys of (.*)/.exec(stdout)?.[1]?.split(', ') ?? []
    }
    assert.deepEqual(await onLaptops(), earlierZones.toSorted())
    console.log(await internet.type('inxt domain dns sign --all --to-team', 'ada'))
    assert.deepEqual(await onLaptops(), [])
    await rm(join(internet.namespace.folder, 'ada'), { recursive: true })
    console.log(await internet.type('inxt network remove ada --yes'))
    await passed()
  })

  test('the old provider stops, and its keys are dropped', async () => {
    await passed()
    await internet.stopProvider()
    for (const [zone, ds] of newDs) await internet.register({ [zone]: { ds: [ds] } })
    await passed()
    const finished = await nextStep('dns sign --alone')
    for (const zone of signedZones) assert.match(finished, new RegExp(`${zone} +publishes only its own keys`))
    assert.ok(finished.includes(`were removed from ${mainZone}`), finished)
    assert.deepEqual(remaining, [])
    await passed()
    await passesZonemaster()
  })

  test('the statistics reveal the record that the export lacked, and Ben adds it', async () => {
    assert.match(await internet.dig(resolverAddress, forgottenHost, 'A'), /NXDOMAIN/)
    await follow('domains/records.md', 'Find a forgotten record')
    await follow('domains/records.md', 'Change a record')
    await follow('domains/records.md', 'Undo')
  })

  test('registries turn DNSSEC on from the CDS records, once Ben has asked for it', async () => {
    assert.equal(await internet.dig(serverAddresses[0], '+short', mainZone, 'CDS'), '')
    await follow('domains/dnssec.md', 'DNSSEC')
    for (const zone of registeredZones.filter(one => one !== mainZone))
      await internet.type(`inxt domain dns sign ${zone}`)
    await passed()
    const ds = new Map<string, string>()
    for (const zone of registeredZones) {
      ds.set(zone, await dsFromChild(zone, serverAddresses[0]))
      assert.equal(await dsFromChild(zone, serverAddresses[1]), ds.get(zone))
    }
    for (const [zone, record] of newDs) assert.equal(ds.get(zone)!.toLowerCase(), record.toLowerCase())
    await internet.register(Object.fromEntries([...ds].map(([zone, record]) => [zone, { ds: [record] }])))
    await passed()
    secureZones = registeredZones
    await passed()
  })

  test('the subdomain gets its DS record when the parent no longer names the old provider', async () => {
    await internet.answered(resolverAddress, `git.${subdomain} A`, / ad;/)
    await passed()
    secureZones = allZones
    await passed()
  })

  test('a server is replaced without a change in the parent zones', async () => {
    const versions = await internet.parentVersions()
    const printed = [await servers.join(2)]
    await passed()
    printed.push(await servers.retire(1))
    await passed()
    assert.doesNotMatch(printed.join(), /at the registrar of/)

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
    await passed()
    assert.deepEqual(await internet.parentVersions(), versions)
  })

  test("Ben undoes the release of Ada's zones, with their records, keys and history", async () => {
    for (const zone of releasedZones) {
      const history = async (): Promise<{ by: string }[]> =>
        JSON.parse(await internet.type(`inxt domain dns history ${zone} --json`)).changes
      const [keys, changes] = [await servedKeys(internet, zone), await history()]
      assert.equal(changes.at(-1)!.by, 'ada')
      await releaseWatcher.stop()
      try {
        console.log(await internet.type(`inxt domain release ${zone} --yes --drop-mx`))
        for (const server of staying) await internet.answered(server, `${zone} MX`, /REFUSED/)
        assert.match(await internet.type(`inxt domain add ${zone}`), /records, restored/)
      } finally {
        releaseWatcher.start(resolverAddress)
      }
      await passed()
      assert.deepEqual(await servedKeys(internet, zone), keys)
      assert.deepEqual((await history()).slice(-changes.length), changes)
    }
  })

  test('Ben rolls both keys of a zone of each release', async () => {
    for (const zone of signedZones) {
      await shortenRollovers(internet, zone)
      await rollKey(internet, zone, 'zsk')
      await rollKey(internet, zone, 'ksk')
      await passed()
    }
  })

  test('Ben moves two signed domains out', async t => {
    const zoneKeys: Record<string, string[]> = {}
    for (const zone of signedZones)
      zoneKeys[zone] = (await servedKeys(internet, zone)).flatMap(key =>
        key.startsWith('256 ') ? `@ DNSKEY ${key}` : [],
      )
    await internet.addAtProvider(zoneKeys)
    for (const zone of signedZones) {
      console.log(await internet.type(`inxt domain dns sign ${zone} --with ${providerAddress}`))
      const present = await internet.dig(resolverAddress, '+noall', '+answer', '+nottlid', zone, 'DS')
      await internet.register({ [zone]: { ds: [present, await internet.dsOf(zone)] } })
    }
    await passed()
    for (const zone of signedZones)
      await internet.register({ [zone]: { ns: nsRecords(zone, providerHosts) } })
    await passed()
    for (const zone of signedZones) await internet.register({ [zone]: { ds: [await internet.dsOf(zone)] } })
    await passed()
    for (const zone of signedZones) {
      await internet.type(`inxt domain release ${zone} --yes`)
      for (const server of staying) await internet.answered(server, `${zone} MX`, /REFUSED/)
    }
    await passed()
    t.diagnostic(`The resolver answered ${questions.length} questions ${watcher.rounds} times.`)
  })
})
