import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseEnv } from 'node:util'
import * as fc from 'fast-check'
import { parseSecretFile } from './secret-file.ts'

const pem = '-----BEGIN PRIVATE KEY-----\nTUlJ+/\nQUJD=\n-----END PRIVATE KEY-----'

test('ordinary variants give the value that their writer meant', () => {
  const rows = [
    ['A=two words \t', 'two words'],
    ['\u00a0A\u00a0=\u00a0x\u00a0', 'x'],
    ['export\tA = "x" # why', 'x'],
    ['A: x', 'x'],
    ['A=x #why', 'x'],
    ['A= # none', ''],
    ['A=# fill in', ''],
    ['A=#', ''],
    ['A="abc#123"', 'abc#123'],
    [String.raw`A="{\"id\":7}"`, '{"id":7}'],
    [String.raw`A="{\"key\":\"a\\nb\"}"`, String.raw`{"key":"a\nb"}`],
    ['A={"id":7}', '{"id":7}'],
    [`A='{\n  "id": 7\n}'`, '{\n  "id": 7\n}'],
    ['A=`it\'s "x"`', 'it\'s "x"'],
    ["A=it's", "it's"],
    [String.raw`A="C:\Users\ada"`, String.raw`C:\Users\ada`],
    [String.raw`A=C:\new`, String.raw`C:\new`],
    ['A=$2b$10$abc', '$2b$10$abc'],
    ['A=host=db user=ada', 'host=db user=ada'],
    ['A=Server=db;UID=ada;PWD=x', 'Server=db;UID=ada;PWD=x'],
    ['A=https://example.com//a?B=c', 'https://example.com//a?B=c'],
    ['A=x\nA="x"', 'x'],
    [`A=${pem}`, pem],
    [`A="${pem}"`, pem],
    [`A="${pem.replaceAll('\n', '\\n')}"`, pem],
  ] as const
  for (const [lines, A] of rows)
    for (const end of ['\n', '\r\n', '\r']) {
      const text = `# Keys\n${lines}\n\nB=1`.replaceAll('\n', end)
      assert.deepEqual(
        parseSecretFile(text, '.env'),
        { values: { A, B: '1' }, errors: [], warnings: [] },
        text,
      )
    }
})

test('any other line is named with its cause, and is not quoted', () => {
  const rows = [
    ['A="hidden\nB=1\nC="x"', /closing quote/],
    ["A='hidden", /closing quote/],
    ['A="{"hidden":7}"', /text follows/],
    ['A="hidden",', /text follows/],
    ['A=“hidden”', /typographic/],
    ['A=hidden#123', /may begin a comment/],
    ['A=#hidden', /may begin a comment/],
    ['A=-----BEGIN KEY-----\nhidden', /several lines/],
    ['A=hidden \\', /several lines/],
    [String.raw`A="hidden\temp\"x"`, /backslashes/],
    ['A=hidden\u200b', /invisible/],
    ['A=hidden\ufffd', /UTF-8/],
    ...['hidden', 'A hidden', 'A:hidden', 'set A=hidden', '"A"=hidden', '=hidden'].map(
      line => [line, /neither NAME=value/] as const,
    ),
    ['name,value\nA,hidden', /CSV/],
  ] as const
  for (const [lines, cause] of rows) {
    const { errors } = parseSecretFile(`FIRST=1\n${lines}\n`, '.env')
    assert.match(errors[0] ?? '', /^\.env:2: /, lines)
    assert.match(errors[0]!, cause, lines)
    assert.doesNotMatch(errors.join(), /hidden/)
  }
})

test('a doubtful line that loses nothing is read as Node.js reads it, with a warning', () => {
  for (const [lines, cause] of [
    ['A="hidden\nB=1"', /closing quote/],
    ['A=hidden"', /opening quote/],
    ['A=hidden // why', /begins with "#"/],
    ['A=hidden NEXT=2', /two names/],
    ['A=hidden$\u007bHOST}', /not expanded/],
    ['A="hidden$FIRST"', /not expanded/],
    [String.raw`A="hidden\temp\new"`, /backslashes/],
    [String.raw`A="\\hidden\x"`, /backslashes/],
    ['FIRST=hidden', /replaces that of line 1/],
    ['// hidden', /neither NAME=value/],
    ['[hidden]', /neither NAME=value/],
  ] as const) {
    const text = `FIRST=1\n${lines}\n`
    const { values, errors, warnings } = parseSecretFile(text, '.env')
    assert.deepEqual([values, errors], [{ ...parseEnv(text) }, []], lines)
    assert.match(warnings.join(), /^\.env:2: /)
    assert.match(warnings.join(), cause)
    assert.doesNotMatch(warnings.join(), /hidden/)
  }
})

test('an escape that Node.js does not know gets a warning, which shows nothing of the value', () => {
  for (const [written, A] of [
    [String.raw`"CORP\robert"`, 'CORP\robert'],
    [String.raw`"pa\$s"`, 'pa$s'],
    [String.raw`"a\r\nb"`, 'a\r\nb'],
  ])
    assert.deepEqual(parseSecretFile(`A=${written}`, '.env'), {
      values: { A },
      errors: [],
      warnings: ['.env:1: a backslash is read as an escape: to keep it, put the value in single quotes'],
    })
})

test('a line with an error is read as Node.js reads it, for a server that is running', () => {
  assert.deepEqual(parseSecretFile('A=x#y\nB=1\nB=2', '.env').values, { A: 'x', B: '2' })
})

test('every word of a file is in a name or a value, or its line is named', async () => {
  const noise = fc.constantFrom('', '', '', ...'"\'`=:,; \t\u00a0“$', '\\"')
  const line = fc.tuple(noise, fc.constantFrom('=', '=', ': ', ' = '), noise, noise, noise)
  let checked = 0
  const property = fc.property(fc.array(line, { minLength: 1, maxLength: 3 }), lines => {
    const text = lines.map(([a, sign, b, c, d], i) => `${a}KEY${i}${sign}${b}x${i}${c}y${i}${d}`).join('\n')
    const { values, errors, warnings } = parseSecretFile(text, '.env')
    // A file that looks like a table is refused as a whole.
    if (errors[0]?.includes('CSV')) return
    const isNamed = (i: number) => [...errors, ...warnings].some(one => one.startsWith(`.env:${i + 1}: `))
    for (const i of lines.keys()) {
      if (isNamed(i)) continue
      // An open quote takes in later lines, and only its own line is named.
      const opener = [...lines.keys()].find(j => isNamed(j) && values[`KEY${j}`]?.includes(`KEY${i}`))
      if (opener !== undefined && errors.length > 0) continue
      assert.match(values[`KEY${opener ?? i}`] ?? '', new RegExp(`x${i}.*y${i}`, 's'))
      checked++
    }
  })
  await fc.assert(property, { seed: 1, numRuns: 3000 })
  assert.ok(checked > 1000, `only ${checked} values were checked`)
})
