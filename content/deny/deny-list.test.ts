import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { DeniedContent } from './denied-content.ts'
import { DenyList } from './deny-list.ts'

function finish<T>(work: Generator<void, T>): T {
  for (let step = work.next(); ; step = work.next()) if (step.done) return step.value
}

function listOf(text: string): DenyList {
  const list = new DenyList()
  finish(list.add(text, 'test.deny'))
  finish(list.pack())
  return list
}

const v0 = 'QmecDgNqCRirkc3Cjz9eoRBNwXGckJ9WvTdmY16HP88768'
const v1 = 'bafybeihrw75yfhdx5qsqgesdnxejtjybscwuclpusvxkuttep6h7pkgmze'
const legacy = 'bafybeiefwqslmf6zyyrxodaxx4vwqircuxpza5ri45ws3y5a62ypxti42e'
const blake = 'bafyb4ieqht3b2rssdmc7sjv2cy2gfdilxkfh7623nvndziyqnawkmo266a'

test('a list denies both of two names, whatever stands around them, or names the line', async () => {
  const gap = fc.string({ unit: fc.constantFrom(...',;"“ \t\u00a0\u200b\r\n'), minLength: 1, maxLength: 3 })
  const property = fc.property(gap, gap, (between, end) => {
    const list = new DenyList()
    finish(list.add(`a.example${between}b.example${end}`, 'test.deny'))
    if (list.errors.length > 0) assert.match(list.errors[0]!, /^test\.deny:\d+: /)
    else assert.ok(list.deniesName(['a.example']) && list.deniesName(['b.example']))
  })
  await fc.assert(property, { seed: 1, numRuns: 1000 })
})

describe('a deny list', () => {
  // The double hashes are the examples of the specification.
  const rows: [list: string, subject: string, path: string, isDenied: boolean][] = [
    [v0, v1, '', true],
    [`/ipfs/${v1} reason:dmca\r\n`, v0, '', true],
    [`/ipfs/${v1}`, legacy, '', false],
    [`/ipfs/${v1}/a%20b/`, v1, 'a b', true],
    [`/ipfs/${v1}/a`, v1, 'a/b', false],
    [`/ipfs/${v1}/a/*`, v1, 'ab', true],
    [`/ipfs/${v1}/a*`, v1, '', false],
    [`/ipfs/${v1}/*`, v1, '', true],
    [`/ipfs/${v1}/a*\n!/ipfs/${v1}/ab`, v1, 'ab', false],
    [`!/ipfs/${v1}/ab\n/ipfs/${v1}/a*`, v1, 'ab', true],
    ['//QmSju6XPmYLG611rmK7rEeCMFVuL6EHpqyvmEU6oGx3GR8', v1, 'my/path', true],
    ['//QmSju6XPmYLG611rmK7rEeCMFVuL6EHpqyvmEU6oGx3GR8', v1, 'my', false],
    [
      '//QmX9dhRcQcKUw3Ws8485T5a9dtjrSCQaUAHnG4iK9i4ceM',
      'QmVTF1yEejXd9iMgoRTFDxBv7HAz9kuZcQNBzHrceuK9HR',
      '',
      true,
    ],
    ['//gW813G35CnLsy7gRYYHuf63hrz71U1xoLFDVeV7actx6oX', blake, 'path', true],
    ['//d9d295bde21f422d471a90f2a37ec53049fdf3e5fa3ee2e8f20e10003da429e7', legacy, '', true],
    ['//3f8b9febd851873b3774b937cce126910699ceac56e72e64b866f8e258d09572', legacy, 'path', true],
    ['//c555c4de78827ba42527dd3dc5398db38d6c0a8c345a88e0158b2d100f317e50', 'bad-domain-name.tld', '', true],
    ['Example.COM.', 'example.com', '', true],
    ['/ipns/example.com', 'example.org', '', false],
    ['/ipns/example.com/a', 'example.com', '', false],
    ['version: 1\nname: example.org\n---\n# example.org\nexample.com', 'example.com', '', true],
    ['name: x\nexample.org\n---\n', 'example.org', '', false],
  ]
  for (const [text, subject, path, isDenied] of rows)
    test(`${JSON.stringify(text)} ${isDenied ? 'denies' : 'allows'} ${subject}/${path}`, () => {
      const list = listOf(text)
      assert.deepEqual(list.errors, [])
      const found = subject.includes('.')
        ? list.deniesName([subject], path)
        : list.deniesCid(CID.parse(subject), path)
      assert.equal(found, isDenied)
    })

  test('invalid lines are named, and the others hold', () => {
    const list = listOf(
      [
        '/ipfs/nonsense',
        '//xyz',
        `/ipfs/${v1}/%ff`,
        'a'.repeat(80_000),
        '<html>',
        'bad line ???',
        'shop/a b',
        'shop # why',
      ].join('\n'),
    )
    assert.deepEqual(
      list.errors.map(error => error.split(': ')[0]),
      [1, 2, 3, 4, 5, 6, 7].map(line => `test.deny:${line}`),
    )
    assert.ok(list.deniesName(['shop']))
  })

  test('another version of the format is refused', () => {
    assert.throws(() => listOf('version: 2\n---\nshop'), /version 2/)
  })
})

describe('denied content', () => {
  const contentOf = (text: string, roots: Record<string, string>): DeniedContent => {
    const denied = new DeniedContent({
      labels: () => Object.keys(roots),
      rootOf: label => roots[label],
      namesOf: label => [label, `${label}.inxt`, `${label}.example`],
      referencesTo: root => Object.values(roots).filter(one => one === root).length,
    })
    finish(denied.setList(listOf(text)))
    return denied
  }

  for (const rule of ['bad', 'bad.inxt', '/ipns/bad.example', v0])
    test(`${rule} denies the site and its root`, () => {
      const denied = contentOf(rule, { bad: v1, good: legacy })
      assert.deepEqual([...denied.sites().keys()], ['bad'])
      assert.deepEqual([denied.hasRoot(v1), denied.hasRoot(legacy)], [true, false])
    })

  test('a denied name that points to the content of another site does not remove that site', () => {
    const denied = contentOf('bad', { bad: v1, good: v1 })
    assert.deepEqual([...denied.sites().keys()], ['bad'])
    assert.equal(denied.hasRoot(v1), false)
  })

  const hashed = hash('sha256', 'shop.inxt/api/none')
  for (const rule of ['/ipns/shop.inxt/api/none', 'shop/api/no*', `/ipfs/${v1}/api/none`, `//${hashed}`])
    test(`${rule} refuses a request for which the site has no file`, () => {
      const denied = contentOf(rule, { shop: v1, other: legacy })
      assert.equal(denied.refusesRequest('shop', v1, ['api', 'some']), false)
      assert.equal(denied.refusesRequest('other', legacy, ['api', 'none']), false)
      assert.deepEqual([...denied.partialRoots()], [])
      for (const segments of [['api', 'none'], ['api', '', 'none'], ['api/none']])
        assert.ok(denied.refusesRequest('shop', v1, segments), `${segments}`)
      assert.deepEqual([...denied.partialRoots()], [v1])
    })

  for (const rule of ['/ipns/shop.example/leak.txt', 'shop/old*', `/ipfs/${v1}/leak.txt`])
    test(`${rule} denies a part of its site before any request, until it is removed`, () => {
      const denied = contentOf(rule, { shop: v1, other: legacy })
      assert.deepEqual([denied.hasPartOf('shop'), denied.hasPartOf('other')], [true, false])
      finish(denied.setList(listOf('')))
      assert.equal(denied.hasPartOf('shop'), false)
    })

  test('double hashes and exceptions deny no part of a site until a request is refused', () => {
    const denied = contentOf(`//${hashed}\n!/ipns/shop/a\n!/ipfs/${v1}/b*`, { shop: v1, other: legacy })
    assert.equal(denied.hasPartOf('shop'), false)
    denied.refusesRequest('shop', v1, ['api', 'none'])
    assert.deepEqual([denied.hasPartOf('shop'), denied.hasPartOf('other')], [true, false])
  })

  test('a path below a domain is denied at the host of its root', () => {
    const denied = contentOf('/ipns/shop.example/old*', { shop: v1 })
    assert.deepEqual(
      [
        denied.refusesRequest(v1, v1, ['old', 'a']),
        denied.refusesRequest(v1, v1, ['new']),
        denied.sites().size,
      ],
      [true, false, 0],
    )
  })
})

test('double hashes may name a path of a site, unless a later exception covers all of it', () => {
  const hashed = `//${hash('sha256', 'a')}`
  const mayName = (...rules: string[]) => listOf(rules.join('\n')).hasHashesFor(['shop', 'shop.inxt'])
  for (const rule of ['', '!shop', '!shop/a*', '!other/*']) assert.equal(mayName(hashed, rule), true, rule)
  assert.equal(mayName('!shop/*', hashed), true)
  assert.equal(mayName(hashed, '!shop/*'), false)
  assert.equal(mayName('other', '//invalid', `!${hashed}`), false)
})

test('a list may end its lines in any way', () => {
  for (const end of ['\n', '\r\n', '\r']) {
    const list = new DenyList()
    Array.from(list.add(['# a comment', '/ipns/a.example', '/ipns/b.example'].join(end), 'list'))
    assert.deepEqual([list.size, list.errors], [2, []])
  }
})
