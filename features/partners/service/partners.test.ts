import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toHex } from '../../../base/bytes.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import type { SiteRule } from '../../../edge/rules/site-rule.ts'
import { testKey } from '../../../overlay/testing-peers.ts'
import type { ClaimEntry } from '../../../registry-contract/names/domain-claims.ts'
import { adding, edited, logWith } from '../../../resolver/changes/testing-changes.ts'
import { signedLog, zoneKey } from '../../../resolver/changes/testing-surroundings.ts'
import { verifySignature } from '../../../resolver/dnssec/rrsig.ts'
import { rcodes, types } from '../../../resolver/wire/codes.ts'
import { rrsetsOf } from '../../../resolver/zone/rrset.ts'
import { partnerApi } from '../../../services/partners/api.ts'
import {
  deriveSeed,
  idOfInvitation,
  PartnerKey,
  parseInvitation,
} from '../../../services/partners/partner-key.ts'
import { callPartner } from '../../../services/partners/partner-wire.ts'
import { domain, type Team, World } from './testing-teams.ts'

const dayMs = 86_400_000
const roomy = { diskBytes: 1_000_000, trafficBytes: 1_000_000 }
const failure = `rcode ${rcodes.SERVFAIL}`
const refusal = `rcode ${rcodes.REFUSED}`
const untouched = { left: [], unreached: [] }
const blog = `blog.${domain}`
const page = (text: string) => ({
  'index.html': text,
  _redirects: '/old /new 301\n',
  img: { 'a.txt': 'picture' },
})

/** `example.com` and `www` show the site `shop`. The site `blog` has functions. */
async function partnered({ quota = roomy, records = [] as string[] } = {}) {
  const world = new World()
  const owner = await world.add()
  const host = await world.add()
  const lines = ['@ MX 10 mail.example.com.', 'mail A 198.51.100.25', 'blog SITE blog', ...records]
  owner.log = await signedLog(await logWith(...lines))
  await owner.publish('shop', page('first'))
  await owner.publish('blog', { 'index.html': 'members only', '_functions.json': '{}' })
  const { invitation } = await host.call(partnerApi.invite, { body: { quota } })
  const webhook = { url: 'https://ntfy.example/alarm', format: 'ntfy' } as const
  await owner.call(partnerApi.add, { body: { partner: invitation, webhook } })
  await world.pass(15)
  return { world, owner, host, invitation }
}

test('an owner knows that its partner is cut off, for just as long as it is', async () => {
  const { world, owner, host } = await partnered()
  const seenDuring = async (seconds: number): Promise<boolean[]> => {
    const seen = new Set<boolean>()
    for (let i = 0; i < seconds; i++) {
      await owner.publish('shop', page(`at ${world.date()}`))
      await world.pass(1)
      seen.add(owner.partners.hasOutdatedPartner)
    }
    return [...seen]
  }
  assert.deepEqual(await seenDuring(20), [false])
  host.isReachable = false
  await world.pass(6)
  assert.deepEqual(await seenDuring(10), [true])
  host.isReachable = true
  await world.pass(6)
  assert.deepEqual(await seenDuring(10), [false])
})

async function textAt(team: Team, host = domain): Promise<string> {
  const { status, body } = await team.page({ host, path: '/', range: undefined })
  return status === 200 ? `${Buffer.from(body)}` : `status ${status}`
}

async function statesOf(owner: Team): Promise<string[]> {
  return (await owner.listed('owner'))!.copies
    .map(({ kind, name, state }) => `${kind} ${name} ${state}`)
    .sort()
}

/** Checks every set of an answer or a denial against the key of the zone. */
function requireValid(host: Team, name: string, type: number, date: number): void {
  const found = host.lookUp(name, type)
  assert.ok(found.kind === 'answer' || found.kind === 'nodata' || found.kind === 'nxdomain', found.kind)
  const sets = rrsetsOf(found.kind === 'answer' ? found.records : [found.soa, ...found.proof!])
  assert.ok(sets.length > 0)
  for (const set of sets)
    assert.equal(verifySignature(set, set.signatures[0]!, zoneKey, date / 1000), 'valid', name)
}

/** Returns the calls of an owner that does not run this code. */
async function otherOwner(world: World, host: Team) {
  const team = await world.add()
  team.servesAnyBlock = true
  const { invitation } = await host.call(partnerApi.invite, { body: { quota: roomy } })
  const { seed, edges } = parseInvitation(invitation)
  const key = new PartnerKey('1'.repeat(64))
  const edge = edges[0]!
  const body = { name: team.suffix, key: key.peer }
  await callPartner(team.wire, edge, partnerApi.accept, { key: new PartnerKey(seed), body })
  const own = [{ ...edge, address: team.address }]
  const digest = '0'.repeat(32)
  const soa = Buffer.alloc(22).toString('base64')
  const offer = (name: string, root?: string) => {
    const sites = root ? [{ name: 'shop', current: { root, note: '' }, isServed: true }] : []
    return callPartner(team.wire, edge, partnerApi.sync, {
      key,
      body: { offer: { edges: own, zones: [{ name, digest }], sites } },
    })
  }
  const putZone = (name: string, hosts = [name]) => {
    const sites = [{ name: 'shop', hosts, records: [] }]
    const copy = { name, digest, note: '', records: [`${name}. 60 ${types.SOA} ${soa}`], sites, backup: '' }
    return callPartner(team.wire, edge, partnerApi.putZone, { key, body: copy })
  }
  return { team, offer, putZone }
}

describe('while both teams are healthy', () => {
  test('the host has the static site, and gives the answers of the owner', async () => {
    const { world, owner, host } = await partnered()
    assert.deepEqual(await statesOf(owner), [
      'site blog excluded',
      'site shop current',
      `zone ${domain} current`,
    ])
    assert.deepEqual(
      [domain, `www.${domain}`, blog].map(name => host.addressesOf(name)),
      [owner.address, owner.address, owner.address],
    )
    assert.deepEqual([await textAt(host), await textAt(host, blog)], ['first', 'status 421'])
    for (const name of [domain, blog, `missing.${domain}`])
      for (const type of [types.A, types.AAAA, types.HTTPS, types.MX])
        requireValid(host, name, type, world.date())
    assert.deepEqual((await owner.listed('owner'))!.registrar, [
      `Add the name server a.ns.${host.suffix} to those of ${domain}.`,
    ])
    owner.nameServers = [`a.ns.${host.suffix}`]
    assert.deepEqual((await owner.listed('owner'))!.registrar, [])
    assert.ok(owner.partners.owning.isPartnerServer(domain, `a.ns.${host.suffix}`))
    assert.ok(!owner.partners.owning.isPartnerServer('example.org', `a.ns.${host.suffix}`))
    const { name, state, used } = (await host.listed('host'))!
    assert.deepEqual([name, state, used!.diskBytes > 0], [owner.suffix, 'current', true])
  })

  test('a new version and a new record arrive, and the old version is deleted', async () => {
    const { world, owner, host } = await partnered()
    const first = owner.roots.get('shop')!
    await owner.publish('shop', page('second'))
    owner.log = await edited(owner.log!, adding('new A 198.51.100.7'))
    await world.pass(15)
    assert.deepEqual([await textAt(host), host.addressesOf(domain)], ['second', owner.address])
    assert.equal(host.addressesOf(`new.${domain}`), '198.51.100.7')
    await world.pass(600)
    assert.ok(!host.store.blocks.has(first))
  })

  test('a record with a health check fails over at the host too', async () => {
    const { world, owner, host } = await partnered()
    const usual = '198.51.100.1'
    const backup = '198.51.100.2'
    owner.log = await edited(owner.log!, draft => {
      draft.add('api', 'A', { ttlS: 60, data: usual, check: 'tcp:80' })
      draft.add('api', 'A', { ttlS: 60, data: backup, isBackup: true })
    })
    await world.pass(3)
    assert.equal(host.addressesOf(`api.${domain}`), usual)
    owner.failing.add(usual)
    await world.pass(3)
    assert.equal(host.addressesOf(`api.${domain}`), backup)
    requireValid(host, `api.${domain}`, types.A, world.date())
    owner.failing.clear()
    await world.pass(3)
    assert.equal(host.addressesOf(`api.${domain}`), usual)
  })

  test('the host gets no key, no protected page, and no signed address for it', async () => {
    const { owner, host, invitation } = await partnered()
    const sent = host.received.join()
    const { seed } = parseInvitation(invitation)
    const ownerSeed = deriveSeed(testKey(1).sign, `owner ${new PartnerKey(seed).peer}`)
    assert.ok(sent.includes(new PartnerKey(ownerSeed).peer), 'the search must know the right seed')
    const secret = Buffer.from(zoneKey.privateKey.export({ format: 'jwk' }).d!, 'base64url')
    for (const text of [
      ownerSeed,
      toHex(secret),
      secret.toString('base64').slice(0, 40),
      'members only',
      '"SITE"',
    ])
      assert.ok(!sent.includes(text), text)
    assert.ok(!host.store.blocks.has(owner.roots.get('blog')!))
    assert.ok(!sent.includes('"name":"blog"'))
  })

  test('the owner relays challenges for mirrored hosts only', async () => {
    const { owner, host } = await partnered()
    const [ofOwner, ofHost] = ['owner', 'host'].map(token => `${token}.${'k'.repeat(43)}`)
    owner.challenges.push(ofOwner!)
    host.challenges.push(ofHost!)
    assert.deepEqual(await host.partners.challengesFor(domain), [])
    assert.deepEqual(await owner.partners.challengesFor(domain), [ofHost])
    assert.deepEqual(
      [await owner.partners.challengesFor(blog), await host.partners.challengesFor(blog)],
      [[], []],
    )
    assert.equal(host.addressesOf(`_acme-challenge.${domain}`), failure)
  })

  test('the host answers a DNS-01 challenge only if its copy has it', async () => {
    const records = [
      '_acme-challenge.mail TXT token',
      '_acme-challenge.app CNAME acme.example.net.',
      '_acme-challenge.other A 198.51.100.9',
      'child NS ns.example.net.',
    ]
    const { world, host } = await partnered({ records })
    const kindAt = (label: string) => host.lookUp(`_acme-challenge.${label}.${domain}`, types.TXT).kind
    assert.deepEqual(['mail', 'www', 'other', 'child'].map(kindAt), ['answer', 'error', 'error', 'referral'])
    requireValid(host, `_acme-challenge.mail.${domain}`, types.TXT, world.date())
    requireValid(host, `_acme-challenge.app.${domain}`, types.CNAME, world.date())
  })

  test('the host does not hide the challenge for a wildcard host of a signed zone', async () => {
    const records = ['*.apps SITE shop', '*.own SITE shop', '_acme-challenge.own TXT token']
    const { host } = await partnered({ records })
    const kindAt = (label: string) => host.lookUp(`_acme-challenge.${label}.${domain}`, types.TXT).kind
    assert.deepEqual(['apps', 'own'].map(kindAt), ['error', 'answer'])
  })

  test('the name server of a host that lacks the zone is not recommended', async () => {
    const { owner, host } = await partnered({ quota: { ...roomy, diskBytes: 1 } })
    assert.equal(host.addressesOf(domain), refusal)
    assert.deepEqual(owner.partners.owning.registrarAdvice(domain, [`a.ns.${owner.suffix}`]), [])
  })

  test('a name server that the registrar lacks is a problem', async () => {
    const { world, owner, host } = await partnered()
    assert.deepEqual(owner.problems, [], 'the parent has not answered yet')
    owner.nameServers = [`a.ns.${owner.suffix}`]
    await world.pass(3)
    assert.deepEqual(owner.problems, [
      `the registrar of ${domain} lacks the name server a.ns.${host.suffix} of its partner`,
    ])
    assert.match(
      `${owner.partners.owning.registrarAdvice(domain, owner.nameServers)}`,
      /^Add the name server/,
    )
    owner.nameServers.push(`a.ns.${host.suffix}`)
    assert.deepEqual(owner.partners.owning.registrarAdvice(domain, owner.nameServers), [])
    await world.pass(3)
    assert.deepEqual([owner.problems, host.problems], [[], []])
  })

  test('a wildcard host stays with the owner, and the other hosts of its site are mirrored', async () => {
    const { world, owner, host } = await partnered({ records: ['*.apps SITE shop'] })
    assert.deepEqual(await statesOf(owner), [
      `site *.apps.${domain} excluded`,
      'site blog excluded',
      'site shop current',
      `zone ${domain} current`,
    ])
    assert.equal(host.addressesOf(domain), owner.address)
    assert.equal(host.addressesOf(`one.apps.${domain}`), owner.address)
    requireValid(host, `*.apps.${domain}`, types.A, world.date())
  })

  for (const [record, reason] of [
    ['* CNAME example.com.', /cannot get a certificate/],
    ['lists MX 10 example.com.', /also receives mail/],
    ['_xmpp-client._tcp SRV 0 0 5222 example.com.', /SRV record/],
  ] as const)
    test(`a site is not mirrored beside ${record}`, async () => {
      const { owner, host } = await partnered({ records: [record] })
      assert.match((await owner.listed('owner'))!.copies.find(({ name }) => name === 'shop')!.reason!, reason)
      assert.equal(host.addressesOf(domain), owner.address)
    })
})

describe('a standby', () => {
  test('takes over within 30 s, reports the outage within a minute, and steps back', async () => {
    const { world, owner, host } = await partnered()
    await owner.stop()
    await world.pass(30)
    assert.deepEqual([host.addressesOf(domain), host.subjects], [host.address, [owner.suffix]])
    await world.pass(25)
    assert.deepEqual([host.subjects, host.news.length], [[`outage of ${owner.suffix}`], 1])
    await owner.start()
    await world.pass(3)
    assert.equal(host.addressesOf(domain), owner.address)
  })

  test('is checked rarely, without a visit to the owner, and rules for the start page are no failure', async () => {
    const { world, owner, host } = await partnered()
    await world.pass(300)
    assert.deepEqual([owner.visits, host.visits], [0, 2])
    owner.wire.visit = async () => ({ status: 302, sizeBytes: 0, body: new Uint8Array() })
    for (const [_redirects, state] of [
      ['/ /en/ 302!', 'current'],
      ['/old /en/ 302!', 'behind'],
      [`https://www.${domain}/* https://${domain}/:splat 302!`, 'current'],
    ] as const) {
      await owner.publish('shop', { 'index.html': 'start', _redirects })
      await world.pass(15)
      assert.equal((await owner.listed('owner'))!.state, state, _redirects)
    }
  })

  test('is in the NS records only while it has the zone', async () => {
    const { world, owner, host } = await partnered()
    assert.deepEqual([...owner.listedServers], [[domain, [`a.ns.${host.suffix}`]]])
    await host.stop()
    await owner.stop()
    await owner.start()
    await world.pass(10)
    assert.equal(owner.listedServers.size, 1)
    await owner.call(partnerApi.remove, { body: { partner: host.suffix } })
    await world.pass(2)
    assert.equal(owner.listedServers.size, 0)
  })

  for (const [record, expected] of [
    ['@ TXT "v=spf1 a mx -all"', /^An SPF record depends on the address of example.com/],
    ['news TXT "v=spf1 +a:WWW.exam" "ple.com/24 -all"', /address of www.example.com/],
    ['lists MX 10 example.com.', /^An MX record names example.com. During an outage/],
    ['@ TXT "v=spf1 mx a:blog.example.com all"', /^$/],
  ] as const)
    test(`has the right warning for ${record}`, async () => {
      const { owner } = await partnered({ records: [record] })
      const { warnings, problems } = (await owner.listed('owner'))!
      assert.match(`${warnings}`, expected)
      assert.deepEqual(problems, [])
    })

  test('gets later domains only on request', async () => {
    const { world, owner, host } = await partnered()
    const gets = async (name: string): Promise<boolean> => {
      owner.otherZones.set(name, 'generated')
      await world.pass(10)
      return host.received.join().includes(name)
    }
    assert.equal(await gets('one.example'), false)
    await owner.call(partnerApi.add, { body: { partner: host.suffix, allDomains: true } })
    await owner.call(partnerApi.add, { body: { partner: host.suffix } })
    assert.deepEqual([await gets('two.example'), await gets('office.internal')], [true, false])
    await owner.call(partnerApi.add, { body: { partner: host.suffix, domains: [domain] } })
    assert.equal(await gets('three.example'), false)
  })
})

describe('a new address', () => {
  async function move(team: Team, address: string): Promise<void> {
    await team.stop()
    team.address = address
    await team.start()
  }

  test('of both sides is found', async () => {
    const { world, owner, host } = await partnered()
    await move(host, '192.0.2.102')
    await move(owner, '192.0.2.101')
    await owner.publish('shop', page('second'))
    await world.pass(30)
    assert.equal((await owner.listed('owner'))!.state, 'current')
    await owner.stop()
    await world.pass(25)
    assert.deepEqual([host.addressesOf(domain), await textAt(host)], ['192.0.2.102', 'second'])
    requireValid(host, domain, types.A, world.date())
  })

  for (const isSigned of [false, true])
    test(`of the host in an outage ends the old one in ${isSigned ? 'a signed' : 'an unsigned'} zone`, async () => {
      const { world, owner, host } = await partnered()
      if (!isSigned) owner.log = await logWith()
      await world.pass(10)
      await owner.stop()
      await move(host, '192.0.2.102')
      await world.pass(25)
      assert.equal(host.addressesOf(domain), isSigned ? owner.address : host.address)
      assert.equal(/signed only the former address/.test(`${host.problems}`), isSigned)
      if (isSigned) requireValid(host, domain, types.A, world.date())
    })
})

describe('a site with a rule', () => {
  const addresses = ['198.51.100.66']
  const block: SiteRule = { action: 'block', when: { addresses }, note: 'a former colleague' }
  const addRule = (owner: Team, rule: SiteRule, mayShare = true) => {
    const added = { id: `${owner.rules.length}`, rule, mayShare }
    return owner.partners.owning.addRule('shop', added, async () => void owner.rules.push(added))
  }
  const actionsAt = ({ table }: Team) =>
    table.rulesOf(table.labelOf(domain)!)?.rules.map(({ effect }) => effect.action)

  test('stays mirrored with blocks and redirects, which outlast a restart and expire without the owner', async () => {
    const { world, owner, host } = await partnered()
    const expiresAt = world.date() + 60_000
    assert.deepEqual(await addRule(owner, { ...block, expiresAt }), { ...untouched, readers: [host.suffix] })
    await addRule(owner, { action: 'redirect', to: '/new', when: { paths: ['/a'] } })
    const cid = await owner.publish('shop', page('second'))
    await world.pass(15)
    assert.ok(!host.received.join().includes('colleague'))
    const { note } = JSON.parse(host.received.findLast(json => json.includes('"offer"'))!).offer.sites[0]
      .current
    for (const [site, root, proof] of [
      ['shop', cid, 'wrong'],
      ['shop', owner.roots.get('blog'), note],
      ['blog', cid, note],
    ])
      await assert.rejects(owner.partners.owning.offeredBlock(site, parseCid(root), proof), {
        code: 'content/missing',
      })
    await owner.stop()
    await host.stop()
    await host.start()
    assert.deepEqual([await textAt(host), actionsAt(host)], ['second', ['block', 'redirect']])
    await world.pass(50)
    assert.deepEqual([host.addressesOf(domain), actionsAt(host)], [host.address, ['redirect']])
  })

  test('does not stop the mirror of a public site with the same files, and stays private', async () => {
    const { world, owner, host } = await partnered()
    owner.withRules.add('staging')
    await owner.publish('staging', page('second'))
    await owner.publish('shop', page('second'))
    const draft = await owner.publish('staging', page('draft'))
    await world.pass(15)
    assert.equal(await textAt(host), 'second')
    assert.ok(!host.store.blocks.has(draft) && !host.received.join().includes('staging'))
    const { note } = JSON.parse(host.received.findLast(json => json.includes('"offer"'))!).offer.sites[0]
      .current
    for (const site of ['shop', 'staging'])
      await assert.rejects(owner.partners.owning.offeredBlock(site, parseCid(draft), note), {
        code: 'content/missing',
      })
  })

  test('leaves if the rule hides pages, or is too large', async () => {
    for (const rule of [
      { action: 'password', secret: 'STAFF' },
      { action: 'block', unless: { addresses } },
      { action: 'block', when: { paths: ['/drafts/*'] } },
      { action: 'block', when: { addresses: ['0.0.0.0/0'] } },
      { action: 'redirect', to: '/soon', unless: { headers: [{ name: 'X-Key', value: 'secret' }] } },
      { action: 'block', when: { addresses: Array(3000).fill(addresses[0]) } },
    ] satisfies SiteRule[]) {
      const { world, owner, host } = await partnered()
      assert.deepEqual((await addRule(owner, rule))!.left, [host.suffix])
      await owner.call(partnerApi.add, { body: { partner: host.suffix, sharesRules: true } })
      await world.pass(10)
      assert.deepEqual([host.store.blocks.size, host.received.join().includes('"action"')], [0, false])
    }
  })

  test('that was added without consent is mirrored only after an administrator has agreed', async () => {
    const { world, owner, host } = await partnered()
    assert.deepEqual(await addRule(owner, block, false), { left: [host.suffix], unreached: [], readers: [] })
    await world.pass(20)
    assert.deepEqual([await textAt(host), host.received.join().includes('"action"')], ['status 421', false])
    await owner.call(partnerApi.add, { body: { partner: host.suffix, sharesRules: true } })
    await world.pass(10)
    assert.deepEqual([await textAt(host), actionsAt(host)], ['first', ['block']])
  })
})

describe('a domain without a record log', () => {
  async function invited() {
    const world = new World()
    const owner = await world.add()
    const host = await world.add()
    owner.otherZones.set(domain, 'generated').set('file.example', 'file').set('new.example', 'waiting')
    await owner.publish('shop', page('first'))
    const { invitation } = await host.call(partnerApi.invite, { body: { quota: roomy } })
    return { world, owner, host, invitation }
  }

  test('is copied once its log has begun, and the domains that are left out are named', async () => {
    const { world, owner, host, invitation } = await invited()
    const { copies } = await owner.call(partnerApi.add, { body: { partner: invitation } })
    assert.deepEqual(
      copies.map(({ name, state }) => `${name} ${state}`),
      [`${domain} behind`, 'file.example excluded', 'new.example excluded'],
    )
    assert.match(copies[0]!.reason!, /inxt partner add/)
    assert.match(copies[1]!.reason!, /zone file/)
    owner.log = await logWith()
    owner.otherZones.delete(domain)
    await world.pass(15)
    assert.deepEqual([host.addressesOf(domain), await textAt(host)], [owner.address, 'first'])
  })

  test('can be chosen, unless it has a zone file', async () => {
    const { owner, invitation } = await invited()
    const add = (name: string) =>
      owner.call(partnerApi.add, { body: { partner: invitation, domains: [name] } })
    await assert.rejects(add('file.example'), /is served from a zone file/)
    assert.deepEqual(
      (await add(domain)).copies.map(({ name }) => name),
      [domain],
    )
  })
})

test('a network without partners runs no timers for them, and writes no copies', async () => {
  const team = await new World().add()
  await team.stop()
  await team.start()
  assert.deepEqual([team.timers, team.closedFiles], [[], []])
  await team.call(partnerApi.invite, { body: { quota: roomy } })
  assert.equal(team.timers.length, 7)
})

describe('the owner learns that the host could not take over', () => {
  const cases: Record<string, (owner: Team, host: Team) => unknown> = {
    'for wrong pages': (_, host) => {
      host.alter = text => text.replace('first', 'forst')
    },
    'for errors of a site without a start page': async (owner, host) => {
      host.page = async () => ({ status: 503, sizeBytes: 0, body: new Uint8Array() })
      await owner.publish('shop', { 'a.txt': 'a file' })
    },
    'for a version that it cannot fetch': async owner => {
      await owner.publish('shop', { ...page('second'), 'lost.txt': 'lost' })
      owner.store.blocks.delete(await owner.upload('lost'))
    },
    'beyond its traffic quota': (_, host) =>
      host.partners.hosting.countTraffic(host.table.labelOf(domain)!, 1_000_000),
    'for a name on its deny list': (_, host) => host.store.denied.add(`www.${domain}`),
    'when it needs its disk': (_, host) => {
      host.store.share = 0.95
    },
  }
  for (const [title, cause] of Object.entries(cases))
    test(title, async () => {
      const { world, owner, host } = await partnered()
      await cause(owner, host)
      await world.pass(30)
      assert.equal(host.addressesOf(domain), owner.address)
      requireValid(host, domain, types.A, world.date())
      await world.pass(title === 'for wrong pages' ? 630 : 50)
      assert.equal(host.addressesOf(domain), owner.address)
      assert.equal(owner.problems.length, 1, `${owner.problems}`)
    })

  test('when the owner cannot reach it, although the owner runs', async () => {
    const { world, owner, host } = await partnered()
    host.isReachable = false
    await world.pass(30)
    assert.equal(host.addressesOf(domain), failure)
    await world.pass(30)
    assert.match(`${owner.problems}`, /cannot be updated/)
    host.isReachable = true
    await world.pass(15)
    assert.deepEqual([host.addressesOf(domain), owner.problems], [owner.address, []])
  })
})

describe('when the owner is gone', () => {
  test('the host has valid signatures although the clocks were wrong before', async () => {
    for (const days of [365, -365, 0.5]) {
      const { world, owner, host } = await partnered()
      // Half a day later, it is still the same day.
      world.skip(dayMs - (world.date() % dayMs))
      for (const errorMs of [days * dayMs, 0]) {
        owner.clockErrorMs = host.clockErrorMs = errorMs
        await world.pass(45)
      }
      await owner.stop()
      await world.pass(25)
      assert.equal(await textAt(host), 'first')
      requireValid(host, domain, types.A, world.date())
    }
  })

  test('the host answers alone with valid signatures for 14 days, also after its own restart', async () => {
    const { world, owner, host } = await partnered()
    // The last copy is as old as it gets.
    world.skip(dayMs - (world.date() % dayMs) - 30_000)
    await world.pass(10)
    await owner.stop()
    await world.pass(25)
    assert.equal((await host.listed('host'))!.state, 'owner-down')
    world.skip(14 * dayMs)
    await host.stop()
    await host.start()
    assert.deepEqual([host.addressesOf(domain), await textAt(host)], [host.address, 'first'])
    assert.deepEqual(
      [host.addressesOf(`mail.${domain}`), host.addressesOf(blog)],
      ['198.51.100.25', owner.address],
    )
    for (const name of [domain, `_acme-challenge.${domain}`])
      for (const type of [types.A, types.MX, types.CAA]) requireValid(host, name, type, world.date())
    await world.pass(5)
    assert.match(`${host.problems}`, /all servers of cdn.team1.org are down/)
    assert.deepEqual(host.news, [{ owner: owner.suffix, isDown: true, isOverTraffic: false }])

    await owner.start()
    await world.pass(15)
    assert.deepEqual(await statesOf(owner), [
      'site blog excluded',
      'site shop current',
      `zone ${domain} current`,
    ])
    assert.deepEqual([host.problems, host.news.map(({ isDown }) => isDown)], [[], [true, false]])
    requireValid(host, domain, types.A, world.date() + 14 * dayMs)
  })

  test('the message says if the traffic quota keeps the sites offline', async () => {
    const { world, owner, host } = await partnered()
    host.partners.hosting.countTraffic(host.table.labelOf(domain)!, roomy.trafficBytes)
    await owner.stop()
    await world.pass(60)
    assert.deepEqual(host.news, [{ owner: owner.suffix, isDown: true, isOverTraffic: true }])
  })

  test('a test restore changes nothing at the host', async () => {
    const { world, owner, host } = await partnered()
    owner.isReady = false
    owner.roots.clear()
    await world.pass(30)
    assert.deepEqual([host.addressesOf(domain), await textAt(host)], [host.address, 'first'])
    await statesOf(owner)
    await world.pass(70)
    assert.match(`${(await owner.listed('owner'))!.problems}`, /sends nothing while it is a test restore/)
  })
})

describe('after a restore from an older backup', () => {
  async function restored() {
    const { world, owner, host } = await partnered()
    const restoreFiles = owner.network.snapshotOfFiles()
    const { log } = owner
    const root = owner.roots.get('shop')!
    const newer = await owner.publish('shop', page('second'))
    owner.log = await edited(owner.log!, adding('new A 198.51.100.7'))
    await world.pass(15)
    await owner.stop()
    restoreFiles()
    owner.log = log
    owner.roots.set('shop', root)
    await owner.store.erase(newer)
    return { world, owner, host, newer }
  }
  const site = { kind: 'site', name: 'shop' } as const
  const zone = { kind: 'zone', name: domain } as const

  test('the newer copies are named, outlast later changes, and can be taken', async () => {
    const { world, owner, host, newer } = await restored()
    for (const name of ['a', 'b', 'c']) owner.log = await edited(owner.log!, adding(`${name} A 198.51.100.8`))
    await owner.start()
    await world.pass(40)
    assert.deepEqual(await statesOf(owner), ['site blog excluded', 'site shop newer', `zone ${domain} newer`])
    assert.match(`${owner.problems}`, /newer copies/)
    assert.deepEqual([await textAt(host), host.addressesOf(domain)], ['second', failure])

    const partner = host.suffix
    assert.deepEqual(await owner.call(partnerApi.fetchNewer, { body: { partner, item: site } }), {
      content: newer,
    })
    owner.roots.set('shop', newer)
    assert.equal(await textAt(owner), 'second')
    const { content } = await owner.call(partnerApi.fetchNewer, { body: { partner, item: zone } })
    assert.match(content!, /"name":"new".*198\.51\.100\.7/)
    await owner.call(partnerApi.settle, { body: { partner, item: zone } })
    await world.pass(15)
    assert.deepEqual(await statesOf(owner), [
      'site blog excluded',
      'site shop current',
      `zone ${domain} current`,
    ])
    assert.deepEqual([owner.problems, host.addressesOf(domain)], [[], owner.address])
  })

  for (const isAdded of [true, false])
    test(`a domain from after the backup ${isAdded ? 'stays mirrored' : 'can be discarded'}`, async () => {
      const { world, owner, host } = await partnered()
      const partner = host.suffix
      owner.otherZones.set('example.org', 'waiting')
      await owner.call(partnerApi.add, { body: { partner, domains: ['example.org'] } })
      await world.pass(15)
      const restoreFiles = owner.network.snapshotOfFiles()
      const { log } = owner
      owner.log = await edited(log!, adding('new A 198.51.100.7'))
      await owner.call(partnerApi.add, { body: { partner, domains: [domain] } })
      await world.pass(15)
      await owner.stop()
      restoreFiles()
      owner.log = isAdded ? log : undefined
      await owner.start()
      await world.pass(5)
      await owner.call(partnerApi.settle, { body: { partner, item: zone } })
      await world.pass(40)
      assert.equal(host.addressesOf(domain), isAdded ? owner.address : refusal)
      assert.equal(`${await statesOf(owner)}`.includes(domain), isAdded)
    })

  test('a test restore warns only of a public copy that the host still has', async () => {
    const { world, owner, host } = await partnered()
    const withdraw = async (label: string) => (await owner.partners.owning.withdraw(label))?.unreached
    owner.isReady = false
    await owner.publish('blog', page('public again'))
    await world.pass(10)
    assert.deepEqual([await withdraw('blog'), await withdraw('shop')], [[], [host.suffix]])
  })

  test('a discarded site is overwritten', async () => {
    const { world, owner, host } = await restored()
    await owner.start()
    await world.pass(5)
    await owner.call(partnerApi.settle, { body: { partner: host.suffix, item: site } })
    await world.pass(10)
    assert.equal(await textAt(host), 'first')
  })

  test('the host goes on answering for a domain that the owner has lost', async () => {
    const { world, owner, host } = await restored()
    owner.log = undefined
    await owner.start()
    await world.pass(40)
    assert.deepEqual([host.addressesOf(`new.${domain}`), await textAt(host)], ['198.51.100.7', 'second'])
  })
})

describe('a site that stops being static', () => {
  test('has left the host when the withdrawal returns, and a static version contacts nobody', async () => {
    const { world, owner, host } = await partnered()
    const count = host.received.length
    assert.deepEqual(
      await owner.partners.owning.withdraw('shop', await owner.upload(page('second'))),
      untouched,
    )
    assert.equal(host.received.length, count)
    const proxied = await owner.upload({ _redirects: '/* https://origin.example/:splat 200\n' })
    assert.deepEqual(await owner.partners.owning.withdraw('shop', proxied), {
      left: [host.suffix],
      unreached: [],
    })
    assert.deepEqual([host.addressesOf(domain), await textAt(host)], [owner.address, 'status 421'])
    await world.pass(3)
    assert.equal(host.store.blocks.size, 0)
  })

  test('returns as soon as it is static again', async () => {
    const { world, owner, host } = await partnered()
    await owner.partners.owning.withdraw('shop')
    owner.withRules.add('shop')
    await world.pass(2)
    owner.withRules.clear()
    await world.pass(15)
    assert.deepEqual([host.addressesOf(domain), await textAt(host)], [owner.address, 'first'])
  })

  test('names a host that cannot be reached, which drops it later', async () => {
    const { world, owner, host } = await partnered()
    host.isReachable = false
    assert.deepEqual(await owner.partners.owning.withdraw('shop'), { left: [], unreached: [host.suffix] })
    owner.withRules.add('shop')
    host.isReachable = true
    await world.pass(140)
    assert.deepEqual([host.addressesOf(domain), host.store.blocks.size], [owner.address, 0])
  })
})

for (const path of ['img/a.txt', 'img', 'index', 'old'])
  test(`a site leaves the partner while its path ${path} is denied, without a request for it`, async () => {
    const { world, owner, host } = await partnered()
    owner.deniedPath = path
    await world.pass(140)
    assert.equal(host.store.blocks.size, 0)
    owner.deniedPath = 'a.txt'
    await world.pass(30)
    assert.equal(await textAt(host), 'first')
  })

test('a host that denies a domain refuses its sites, and still answers for its zone', async () => {
  const { world, owner, host } = await partnered()
  await owner.publish('blog', page('manual'))
  await world.pass(30)
  assert.equal(await textAt(host, blog), 'manual')
  host.store.denied.add(domain)
  await world.pass(80)
  assert.equal(host.store.blocks.size, 0)
  assert.match(`${owner.problems}`, /blog is not current .* deny list of the partner/)
  assert.deepEqual(
    (await host.listed('host'))!.copies.map(({ name, state }) => `${name} ${state}`),
    [`${domain} current`, 'blog refused', 'shop refused'],
  )
  assert.equal(host.addressesOf(`mail.${domain}`), '198.51.100.25')
  await owner.stop()
  await world.pass(60)
  assert.equal(host.addressesOf(`mail.${domain}`), '198.51.100.25')
  assert.equal(host.addressesOf(domain), owner.address)
})

describe('an owner with two edges', () => {
  async function withTwoEdges() {
    const { world, owner, host } = await partnered()
    const second = await world.add(owner)
    second.log = owner.log
    await second.publish('shop', page('first'))
    await world.pass(20)
    const isFirstInCharge = await owner.listed('owner').then(Boolean, () => false)
    return { world, host, leader: isFirstInCharge ? owner : second, other: isFirstInCharge ? second : owner }
  }

  test('goes on without the edge in charge, and takes no copy for a newer one', async () => {
    const { world, host, leader, other } = await withTwoEdges()
    for (const edge of [leader, other]) await edge.publish('shop', page('second'))
    await world.pass(10)
    await leader.stop()
    await other.publish('shop', page('third'))
    await world.pass(15)
    assert.deepEqual([await textAt(host), host.addressesOf(domain), host.news], ['third', other.address, []])
    assert.equal((await other.listed('owner'))!.state, 'current')
  })

  test('keeps a site withdrawn after a failover to the other edge', async () => {
    const { world, host, leader, other } = await withTwoEdges()
    assert.deepEqual(await other.partners.owning.withdraw('shop', other.roots.get('shop')), untouched)
    assert.equal(await other.partners.owning.withdraw('shop'), undefined)
    assert.deepEqual(await leader.partners.owning.withdraw('shop'), { left: [host.suffix], unreached: [] })
    await leader.stop()
    await world.pass(30)
    assert.deepEqual([await textAt(host), host.addressesOf(domain)], ['status 421', other.address])
  })
})

describe('the owner does not trust the host', () => {
  test('a site is not named before it is known to be static', async () => {
    const { world, owner, host } = await partnered()
    const root = await owner.publish('blog', { 'index.html': 'unread', '_functions.json': '{}' })
    owner.store.blocks.delete(root)
    await world.pass(10)
    assert.ok(!host.received.join().includes('"name":"blog"'))
  })

  test('it cannot find the names of sites by claiming to hold them', async () => {
    const { world, owner, host } = await partnered()
    const root = await owner.publish('unannounced', page('soon'))
    const claimed = { name: 'unannounced', held: { root, note: '', at: 0 } }
    host.misreport = holdings => ({ ...holdings, sites: [...holdings.sites, claimed] })
    owner.hasZone = false
    await world.pass(60)
    assert.ok(!host.received.join().includes('unannounced'))
    assert.equal(await textAt(host), 'first')
    assert.match(`${owner.problems}`, /does not serve this zone/)
  })

  test('one that denies its copies gets each zone twice a minute, and is a problem', async () => {
    const { world, owner, host } = await partnered()
    host.misreport = holdings => ({ ...holdings, zones: [{ name: domain }], sites: [{ name: 'shop' }] })
    host.received.length = 0
    await world.pass(120)
    assert.ok(host.received.filter(json => json.includes('"records"')).length <= 5)
    assert.match(`${owner.problems}`, /site shop is not current/)
  })

  test('its list of edges changes once a minute at most', async () => {
    const { world, host } = await partnered()
    let httpPort = 1000
    host.misreport = holdings => ({ ...holdings, edges: [{ ...holdings.edges[0]!, httpPort: httpPort++ }] })
    host.received.length = 0
    await world.pass(50)
    // The owner asks each new edge what it has, without an offer.
    assert.equal(host.received.filter(json => json === '{}').length, 1)
  })
})

describe('the host keeps control', () => {
  test('no owner gets a name that the host or another owner has, or one above or below it', async () => {
    const { world, host } = await partnered()
    host.network.claims = [{ name: 'own.example.net' } as ClaimEntry]
    const { offer, putZone } = await otherOwner(world, host)
    const taken = [
      host.suffix,
      `shop.${host.suffix}`,
      'team2.org',
      'own.example.net',
      'a.own.example.net',
      'example.net',
    ]
    for (const name of [...taken, domain, blog, 'info', host.address, '2.2']) {
      assert.match((await offer(name)).zones[0]!.refusal!, /the partner serves this name/, name)
      await assert.rejects(putZone(name), { code: 'access/denied' })
    }
    await offer('free.example')
    await assert.rejects(putZone('free.example', ['own.example.net']), { code: 'input/invalid' })
    await putZone('free.example')
    assert.equal(host.table.zones().length, 2)
  })

  test('a domain that would hide a copy is refused, and neither a claim nor the deny list hides one', async () => {
    const { world, owner, host } = await partnered()
    await owner.stop()
    for (const name of [domain, blog, 'com'])
      assert.throws(() => host.partners.hosting.requireFree(name), /example.com of the partner cdn.team1.org/)
    host.partners.hosting.requireFree('myexample.com')
    host.network.claims = [{ name: blog } as ClaimEntry]
    host.store.denied.add(domain)
    await world.pass(30)
    assert.equal(host.addressesOf(`mail.${domain}`), '198.51.100.25')
  })

  for (const limit of ['disk', 'quota'])
    test(`a site beyond the ${limit} is downloaded once, and again when it fits`, async () => {
      const { world, owner, host } = await partnered()
      const setRoom = async (diskBytes: number) => {
        if (limit === 'disk') host.store.capacity = diskBytes
        else await host.call(partnerApi.setQuota, { body: { partner: owner.suffix, quota: { diskBytes } } })
      }
      await setRoom(30_000)
      const large = `large${Array.from({ length: 8000 }, (_, i) => i)}`
      await owner.publish('shop', { 'index.html': large })
      await world.pass(400)
      assert.equal(host.received.filter(text => text.includes('large0,1')).length, 1)
      assert.match(`${owner.problems}`, limit === 'disk' ? /no room for it/ : /disk quota/)
      await setRoom(1_000_000)
      await world.pass(20)
      assert.deepEqual([await textAt(host), owner.problems], [large, []])
    })

  test("an owner can neither run code at the host, nor have the host's files served by their hash", async () => {
    const { world, host } = await partnered()
    const { team, offer, putZone } = await otherOwner(world, host)
    const roots = {
      'does not deliver': await host.publish('intranet', { 'index.html': 'salaries' }),
      'has functions': await team.upload({ '_functions.json': '{}' }),
      'has an origin or an application': await team.upload({ _redirects: '/* app:intranet/:splat 200\n' }),
      'access rules': await team.upload({ '_proxy.json': '{}' }),
    }
    for (const [reason, root] of Object.entries(roots)) {
      await offer('free.example', root)
      await putZone('free.example')
      await world.pass(3)
      assert.match((await offer('free.example', root)).sites[0]!.refusal ?? '', new RegExp(reason))
      assert.equal(await textAt(host, 'free.example'), 'status 421')
    }
    assert.ok(host.store.blocks.has(roots['does not deliver']))
  })

  test('a site beyond the disk quota is refused, and leaves no blocks', async () => {
    const { world, owner, host } = await partnered({ quota: { ...roomy, diskBytes: 30_000 } })
    const before = host.store.blocks.size
    const large = Array.from({ length: 8000 }, (_, i) => i).join()
    await owner.publish('shop', { 'index.html': large })
    await world.pass(15)
    assert.match(`${(await owner.listed('owner'))!.problems}`, /exceeds the disk quota/)
    assert.deepEqual([host.store.blocks.size, host.addressesOf(domain)], [before, owner.address])
  })

  test('sites beyond the traffic quota are shown as refused, and return when it is raised', async () => {
    const { world, owner, host } = await partnered()
    host.partners.hosting.countTraffic(host.table.labelOf(domain)!, roomy.trafficBytes)
    await world.pass(10)
    for (const { copies, problems } of [(await owner.listed('owner'))!, (await host.listed('host'))!]) {
      assert.equal(copies.find(({ name }) => name === 'shop')!.state, 'refused')
      assert.match(`${problems}`, /until the next month/)
    }
    const trafficBytes = 2 * roomy.trafficBytes
    await host.call(partnerApi.setQuota, { body: { partner: owner.suffix, quota: { trafficBytes } } })
    await world.pass(30)
    const { state, quota } = (await owner.listed('owner'))!
    assert.deepEqual(
      [state, quota, host.addressesOf(domain)],
      ['current', { ...roomy, trafficBytes }, owner.address],
    )
  })

  test('an invitation needs a quota above 0, and is listed with its expiry', async () => {
    const host = await new World().add()
    const invite = (trafficBytes: number) =>
      host.call(partnerApi.invite, { body: { quota: { ...roomy, trafficBytes } } })
    await assert.rejects(invite(0), /a quota of 0 for traffic/)
    const { id, expiresAt } = await invite(1)
    assert.equal((await host.listed('host'))!.expiresAt, expiresAt)
    await assert.rejects(
      host.call(partnerApi.setQuota, { body: { partner: id, quota: { diskBytes: 0 } } }),
      /a quota of 0 for the disk/,
    )
  })

  test('an invitation works once, and not after its revocation or its end', async () => {
    const { world, owner, host, invitation } = await partnered()
    const other = await world.add()
    other.log = owner.log
    const add = (partner: string) => other.call(partnerApi.add, { body: { partner } })
    const invite = () => host.call(partnerApi.invite, { body: { quota: roomy } })
    await assert.rejects(add(invitation), /request to the partner cdn.team2.org failed: .*used or revoked/)
    await assert.rejects(add(invitation.slice(0, -9)), /incomplete or damaged/)
    const revoked = await invite()
    const late = await invite()
    assert.equal(idOfInvitation(new PartnerKey(parseInvitation(revoked.invitation).seed)), revoked.id)
    await host.call(partnerApi.remove, { body: { partner: revoked.id } })
    await assert.rejects(add(revoked.invitation), /used or revoked/)
    world.skip(8 * dayMs)
    await assert.rejects(add(late.invitation), /no such partner or invitation/)
  })
})

describe('removal', () => {
  for (const side of ['owner', 'host'] as const)
    test(`by the ${side} deletes the copies, and tells the owner what to change`, async () => {
      const teams = await partnered()
      const { world, owner, host } = teams
      owner.nameServers = [`a.ns.${host.suffix}`]
      const other = side === 'owner' ? host : owner
      await teams[side].call(partnerApi.remove, { body: { partner: other.suffix } })
      await world.pass(10)
      assert.deepEqual([host.addressesOf(domain), host.store.blocks.size], [refusal, 0])
      const { state, registrar } = (await owner.listed('owner'))!
      assert.deepEqual(
        [state, registrar],
        ['ended', [`Remove the name server a.ns.${host.suffix} from those of ${domain}.`]],
      )
      assert.equal(owner.problems.length, 1)
      assert.deepEqual(owner.partners.owning.registrarAdvice(domain, owner.nameServers), registrar)
      assert.ok(owner.partners.owning.isPartnerServer(domain, `a.ns.${host.suffix}`))
      owner.nameServers = []
      await other.call(partnerApi.remove, { body: { partner: teams[side].suffix } })
      await world.pass(3)
      assert.deepEqual(
        [await owner.listed('owner'), await host.listed('host'), owner.problems],
        [undefined, undefined, []],
      )
    })

  test('stops waiting for a host that is gone for good', async () => {
    const { world, owner, host } = await partnered()
    await host.stop()
    await owner.call(partnerApi.remove, { body: { partner: host.suffix } })
    await world.pass(3)
    assert.equal(owner.problems.length, 1)
    world.skip(16 * dayMs)
    await world.pass(3)
    assert.deepEqual([await owner.listed('owner'), owner.problems], [undefined, []])
  })

  test('reaches a host that was away', async () => {
    const { world, owner, host } = await partnered()
    host.isReachable = false
    const { problems } = await owner.call(partnerApi.remove, { body: { partner: host.suffix } })
    assert.match(`${problems}`, /could not be reached/)
    host.isReachable = true
    await world.pass(65)
    assert.deepEqual([host.addressesOf(domain), await owner.listed('owner')], [refusal, undefined])
  })
})
