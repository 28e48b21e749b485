// Uses every method of a bucket, and answers with the results. They contain no times and no random values.

const hex = bytes => [...new Uint8Array(bytes)].map(byte => byte.toString(16).padStart(2, '0')).join('')
const digest = async (name, text) => hex(await crypto.subtle.digest(name, new TextEncoder().encode(text)))
const mib = 1024 * 1024

async function shown(result) {
  if (result?.objects) {
    const objects = result.objects.map(one => [
      one.key,
      one.size,
      one.httpMetadata?.contentType,
      one.customMetadata,
    ])
    return JSON.stringify([objects, result.delimitedPrefixes, result.truncated])
  }
  if (result?.etag === undefined) return `${result}`
  const { key, size, etag, range, checksums, httpMetadata, customMetadata } = result
  const text = await result.text?.()
  const body = text?.length > 100 ? await digest('SHA-1', text) : text
  return JSON.stringify([key, size, etag, range, checksums, httpMetadata, customMetadata, body])
}

async function objects(bucket, note) {
  const httpMetadata = { contentType: 'text/plain', cacheControl: 'no-cache', cacheExpiry: new Date(1e12) }
  await note('missing', bucket.get('a'), bucket.head('a'))
  await note('put', bucket.put('a', '0123456789', { httpMetadata, customMetadata: { ä: '€' } }))
  await note('read', bucket.get('a'), bucket.head('a'))
  await note('odd', bucket.put('ü/😀 "', 'x'), bucket.put('empty', null), bucket.put('k'.repeat(1025), 'x'))
  await note(
    'odd read',
    bucket.get('ü/😀 "'),
    bucket.get('empty'),
    bucket.get('empty', { range: { offset: 0 } }),
  )
  await note('longest key', (await bucket.put('z'.repeat(1024), 'x')).size, bucket.delete('z'.repeat(1024)))
  const ranges = [{ offset: 3 }, { length: 4 }, { offset: 8, length: 5 }, { suffix: 3 }, { suffix: 30 }]
  const fields = ['2-4', '-2', '20-', '1-2,4-5'].map(span => new Headers({ range: `bytes=${span}` }))
  for (const [i, range] of [...ranges, { offset: 10 }, { offset: 11 }, { length: 0 }, ...fields].entries())
    await note(`range ${i}`, bucket.get('a', { range }))
  const { etag } = await bucket.head('a')
  const [past, future] = [new Date(1e12), new Date(4e12)]
  const conditions = [
    ...[etag, 'other', '*'].flatMap(tag => [{ etagMatches: tag }, { etagDoesNotMatch: tag }]),
    ...[past, future].flatMap(date => [{ uploadedBefore: date }, { uploadedAfter: date }]),
    { etagMatches: etag, uploadedBefore: past },
    { etagDoesNotMatch: 'other', uploadedAfter: future },
    ...['if-match', 'if-none-match'].map(name => new Headers({ [name]: `"b", W/"${etag}"` })),
  ]
  for (const [i, onlyIf] of conditions.entries()) {
    const [old, fresh] = [`old${i}`, `new${i}`]
    await bucket.put(old, '0123456789')
    const all = [
      bucket.get('a', { onlyIf }),
      bucket.put(old, 'x', { onlyIf }),
      bucket.put(fresh, 'x', { onlyIf }),
    ]
    await note(
      `condition ${i}`,
      ...all.map(async one => [(await one)?.size, (await one)?.body !== undefined]),
    )
    await bucket.delete([old, fresh])
  }
  const racing = [1, 2, 3, 4].map(i => bucket.put('once', `${i}`, { onlyIf: { etagDoesNotMatch: '*' } }))
  await note('race', (await Promise.all(racing)).filter(Boolean).length, bucket.delete('once'))
  for (const name of ['MD5', 'SHA-1', 'SHA-256', 'SHA-384', 'SHA-512']) {
    const options = { [name.toLowerCase().replace('-', '')]: await digest(name, 'x') }
    await note(name, bucket.put('sum', 'x', options), bucket.put('sum', 'y', options))
  }
  await note('metadata', bucket.put('large', 'x', { customMetadata: { a: 'x'.repeat(9000) } }))
}

async function listings(bucket, note) {
  for (const key of ['d/1', 'd/2', 'd/e/1', 'd/e/2', 'd0', 'f/1', '\ufffd', '😀']) await bucket.put(key, key)
  const all = [
    {},
    { delimiter: '/' },
    { prefix: 'd/', delimiter: '/' },
    { startAfter: 'd/1', delimiter: '/' },
  ]
  for (const options of [
    ...all,
    { delimiter: '/e' },
    { prefix: 'a', include: ['httpMetadata', 'customMetadata'] },
  ])
    for (let cursor, page = 0; page === 0 || cursor !== undefined; page++) {
      const listed = await bucket.list({ ...options, limit: 3, cursor })
      await note(`list ${JSON.stringify(options)} ${page}`, listed)
      cursor = listed.cursor
    }
  await note(
    'limits',
    bucket.list({ limit: 0 }),
    bucket.list({ limit: 1001 }),
    bucket.list({ prefix: 'none' }),
  )
}

async function uploads(bucket, note) {
  const upload = await bucket.createMultipartUpload('parts', { customMetadata: { a: 'b' } })
  const small = await upload.uploadPart(1, 'small')
  const last = await upload.uploadPart(3, 'the end')
  await note('small part', upload.complete([small, last]))
  const parts = await Promise.all(
    ['abc', 'defg'].map((text, i) => upload.uploadPart(i + 1, ''.padEnd(5 * mib, text))),
  )
  await note('replaced part', upload.complete([small, last]), bucket.head('parts'))
  await note('complete', upload.complete([...parts, last]))
  const ranges = [{ offset: 5 * mib - 3, length: 7 }, { suffix: 10 }, { offset: 262_143, length: 262_147 }]
  await note('parts', bucket.get('parts'), ...ranges.map(range => bucket.get('parts', { range })))
  await note('ended', upload.uploadPart(1, 'x'), upload.complete([last]), upload.abort())
  const aborted = await bucket.createMultipartUpload('aborted')
  await note('other key', bucket.resumeMultipartUpload('other', aborted.uploadId).uploadPart(1, 'x'))
  await aborted.abort()
  await note('aborted', aborted.uploadPart(1, 'x'), bucket.head('aborted'))
}

// biome-ignore lint/style/noDefaultExport: the runtime requires it
export default {
  async fetch(_, env) {
    const results = {}
    const numberOf = error => `error ${/\((\d+)\)$/.exec(error.message)?.[1] ?? error.message}`
    const note = async (name, ...outcomes) => {
      const texts = await Promise.all(outcomes.map(one => Promise.resolve(one).then(shown, numberOf)))
      results[name] = texts.join(' ').replaceAll('"', "'")
    }
    for (const run of [objects, listings, uploads]) await run(env.BUCKET, note)
    await note('other bucket', env.OTHER.list())
    return Response.json(results)
  },
}
