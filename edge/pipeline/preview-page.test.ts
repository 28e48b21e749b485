import assert from 'node:assert/strict'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { chunksOf } from '../semantics/body.ts'
import { type Field, hasField } from '../semantics/message.ts'
import { preparePage } from './preview-page.ts'

const url = 'https://draft--shop.ipfs.cdn.example.org/'
const fields: Field[] = [
  ['Content-Type', 'text/html; charset=utf-8'],
  ['ETag', '"a"'],
]

test("only the link to the page's own manifest gets credentials", async () => {
  // An asterisk marks where the attribute belongs.
  for (const marked of [
    'ü<link* rel="manifest" href="/m.json">€',
    `<LINK*\nhref='${url}m.json' crossorigin REL=manifest>`,
    '<link rel=manifest href=//other.example/m.json><link rel=icon href=manifest.png>',
    '<script>"<link rel=manifest href=m>"</script><!-- <link rel=manifest href=m> -->',
    '',
  ]) {
    const body = Buffer.from(marked.replace('*', ''))
    const { response } = await preparePage({ status: 200, fields, body, sizeBytes: body.length }, url)
    const sent = await buffer(chunksOf(response.body))
    assert.equal(`${sent}`, marked.replace('*', ' crossorigin=use-credentials'))
    assert.equal(response.sizeBytes, sent.length)
    assert.equal(hasField(response.fields, 'etag'), !marked.includes('*'))
  }
})

test('a streamed page is held back only until its head ends', async () => {
  async function* stream(): AsyncGenerator<Uint8Array> {
    for (const part of ['<title>a</title></he', 'ad>', 'later']) yield Buffer.from(part)
  }
  const { start, response } = await preparePage(
    { status: 200, fields, body: stream(), sizeBytes: undefined },
    url,
  )
  assert.equal(start, '<title>a</title></head>')
  assert.equal(`${await buffer(chunksOf(response.body))}`, `${start}later`)
})
