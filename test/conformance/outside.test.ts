// The standalone server tested by validating resolvers and zone checkers.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { kindsIn, queriedZones, type Row } from './answer-kinds.ts'
import { resolverQuestions, unexplained, verdictsOf } from './compare-resolvers.ts'
import { type Lab, openLab, resolverAddresses, startOwner, startResolvers } from './lab.ts'
import { ownerAddresses, ownerZone, placedEdges, subjectAddresses } from './lab-zones.ts'
import { labMissing } from './tools.ts'

/** Whether a resolver must mark the answer as validated (AD). */
const validated: readonly Row[] = [
  ...queriedZones.flatMap(kindsIn),
  ['a signed child', 'www.secure.example.lab A', /192\.0\.2\.90/],
  ['DS of a signed child', 'secure.example.lab DS', /DS\s\d+ 13 2/],
  ['addresses at the apex', `${ownerZone} A`, /\sA\s203\.0\.113\.\d$/m],
  ['addresses of the other family', `www.${ownerZone} AAAA`, /2001:db8:113::\d$/m],
  ['HTTPS beside places', `www.${ownerZone} TYPE65`, /\sHTTPS\s+1 \. alpn="h2,http\/1\.1"$/m],
  ['nothing else beside places', `www.${ownerZone} MX`, /NOERROR.*ANSWER: 0/s],
  ['nothing beside places', `nothing.${ownerZone} A`, /status: NXDOMAIN/],
]
const insecure: readonly Row[] = [['an unsigned child', 'www.plain.example.lab A', /192\.0\.2\.90/]]
const bogus: readonly Row[] = [
  ['signatures that have expired', 'www.expired.lab A', /status: SERVFAIL/],
  ['a signature over something else', 'www.wrong.lab A', /status: SERVFAIL/],
]

const missing = labMissing()
describe('tested by other programs', { skip: missing }, () => {
  const stack = new AsyncDisposableStack()
  let lab: Lab
  before(async () => {
    lab = await openLab(stack, true)
    await startOwner(lab)
    await startResolvers(lab)
  })
  after(() => stack.disposeAsync())

  for (const [resolver, address] of Object.entries(resolverAddresses)) {
    const isVouched = (text: string): boolean => / ad[; ]/.test(/^;; flags: .*$/m.exec(text)?.[0] ?? '')
    test(`${resolver} validates`, async () => {
      const rows = [
        ...validated.map(row => ({ row, vouched: true })),
        ...[...insecure, ...bogus].map(row => ({ row, vouched: false })),
      ]
      const batch = rows.map(({ row: [, question] }) => `${question}\n`).join('')
      const file = await lab.namespace.file(`${resolver}.questions`, batch)
      const words = [`@${address}`, '+dnssec', '+tries=2', '+time=5', '-f', file]
      const [, ...texts] = (await lab.namespace.run('dig', words)).stdout.split('; <<>> DiG ')
      assert.equal(texts.length, rows.length)
      const problems = rows.flatMap(({ row: [what, question, expected], vouched }, i) => {
        const text = texts[i]!
        const isGood = expected.test(text) && isVouched(text) === vouched
        return isGood ? [] : [`${what}: ${question}\n${text}`]
      })
      assert.equal(problems.length, 0, problems.join('\n'))
    })
  }

  test(`${resolverQuestions.length} verdicts of ours are those of others, or the difference has a reason`, async () => {
    assert.ok(resolverQuestions.length >= 150)
    const ours = await verdictsOf(lab.namespace, resolverAddresses.ours)
    const complaints: string[] = []
    for (const peer of ['unbound', 'kresd', 'recursor'] as const)
      complaints.push(...unexplained(peer, ours, await verdictsOf(lab.namespace, resolverAddresses[peer])))
    assert.equal(complaints.length, 0, complaints.join('\n'))
  })

  test('delv validates from the root zone down', async () => {
    const anchor = await lab.namespace.file('anchor', `trust-anchors { . static-key ${keyText(lab)}; };\n`)
    for (const question of ['www.example.lab A', 'x.wild.example.lab A', 'www.third.lab MX']) {
      const words = [`@${resolverAddresses.unbound}`, '-a', anchor, '+root=.', ...question.split(' ')]
      const { stdout, stderr } = await lab.namespace.run('delv', words)
      assert.match(stdout + stderr, /; (negative response, )?fully validated/, question)
    }
  })

  test('addresses rotate from response to response', async () => {
    const sets = new Set<string>()
    for (let i = 0; i < placedEdges.length; i++) {
      const { stdout } = await lab.namespace.run('dig', [`@${ownerAddresses[0]}`, '+short', ownerZone, 'A'])
      sets.add(stdout)
    }
    assert.equal(sets.size, placedEdges.length, [...sets].join('\n'))
  })

  for (const zone of [...queriedZones, ownerZone]) {
    test(`zonemaster reports nothing about ${zone}`, async () => {
      const words = ['--hints', lab.zones.hintsFile, '--level', 'NOTICE', '--no-progress', zone]
      const { stdout, stderr } = await lab.namespace.run('zonemaster-cli', words)
      assert.doesNotMatch(stdout, /(NOTICE|WARNING|ERROR|CRITICAL)\s/, zone)
      assert.match(stdout, /^Looks OK/m, `${stdout}${stderr}`)
    })
  }

  test('dnsviz reports nothing', async () => {
    // Debian's pygraphviz lacks the module in which dnsviz looks for its version.
    const release = "import pygraphviz, types\npygraphviz.release = types.SimpleNamespace(version='1.7')\n"
    await lab.namespace.file('sitecustomize.py', release)
    const labels = ['', 'www.', 'nothing.', 'x.wild.', 'www.tree.']
    const zones = [...queriedZones, ownerZone]
    const names = [...zones.flatMap(zone => labels.map(label => label + zone)), 'secure.example.lab']
    const probed = await lab.namespace.run('dnsviz', ['probe', '-A', '-a', '.', '-o', 'viz.json', ...names])
    assert.equal(probed.code, 0, probed.stderr)
    const bothFamilies = await lab.namespace.run('grep', ['-q', subjectAddresses[3], 'viz.json'])
    assert.equal(bothFamilies.code, 0)
    const grok = ['dnsviz', 'grok', '-l', 'info', '-t', lab.zones.keyFile, '-r', 'viz.json']
    const { code, stdout, stderr } = await lab.namespace.run('env', [
      `PYTHONPATH=${lab.namespace.folder}`,
      ...grok,
    ])
    assert.equal(code, 0, stderr)
    assert.doesNotMatch(stdout, /"(errors|warnings)"|BOGUS|INVALID/, stdout)
    assert.match(stdout, /SECURE/)
  })

  const [server] = subjectAddresses
  const kdigRows: readonly (readonly [words: string, expected: RegExp])[] = [
    ['+tls', /192\.0\.2\.80/],
    ['+tls-ca=tls.crt +tls-hostname=ns1.example.lab +tls', /192\.0\.2\.80/],
    ['+https', /192\.0\.2\.80/],
    ['+https-get', /192\.0\.2\.80/],
    ['+tcp +keepopen', /192\.0\.2\.80/],
    ['+cookie', /COOKIE: [0-9A-F]{16,}.*192\.0\.2\.80/is],
    ['+nsid', /192\.0\.2\.80/],
    ['+subnet=192.0.2.0/24', /192\.0\.2\.80/],
    ['+tls +padding', /PADDING.*192\.0\.2\.80/is],
    ['+edns=1', /BADVERS/],
    ['-6 @2a0e:46::1', /192\.0\.2\.80/],
  ]
  for (const [words, expected] of kdigRows) {
    test(`kdig ${words}`, async () => {
      const more = words.replace('tls.crt', `${lab.namespace.folder}/tls.crt`).split(' ')
      const at = words.includes('@') ? [] : [`@${server}`]
      const { stdout, stderr } = await lab.namespace.run('kdig', [...at, ...more, 'www.example.lab', 'A'])
      assert.match(stdout + stderr, expected)
    })
  }

  test('65 types of query are answered by NOERROR', async () => {
    const types = Array.from({ length: 64 }, (_, i) => i + 1).filter(type => type !== 41)
    const batch = [...types, 255, 256].map(type => `www.example.lab TYPE${type}\n`).join('')
    const file = await lab.namespace.file('types', batch)
    const words = [`@${server}`, '+norec', '+tries=3', '+time=5', '+noall', '+comments', '-f', file]
    const { stdout } = await lab.namespace.run('dig', words)
    assert.equal(stdout.match(/status: NOERROR/g)?.length, 65, stdout)
  })
})

function keyText({ zones: { key } }: Lab): string {
  return `${key.flags} "${key.base64}"`
}
