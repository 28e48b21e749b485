// `inxt bucket`: lists, reads, writes and deletes the objects of a site.

import { createReadStream } from 'node:fs'
import { rename, rm, writeFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { putBytesMax } from '../../base/api/objects.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { unwritten } from '../../base/io/file.ts'
import { PrivateEdges } from '../../client/io/private-edges.ts'
import { SiteBucket } from '../../client/site-bucket.ts'
import { openValueAccess } from '../../client/site-values.ts'
import { atMost } from '../../edge/semantics/body.ts'
import { type AccountOptions, findEdges, openChainFor } from '../open-chain.ts'
import { siteLabel } from '../project.ts'
import { createTerminal, printJson } from '../terminal.ts'
import { timeText } from './publication-options.ts'

type BucketOptions = AccountOptions & { readonly json: boolean; readonly preview: boolean }

/** `path` is the name of a bucket, a slash and a key. */
async function withBucket<T>(
  path: string,
  typed: string | undefined,
  options: BucketOptions,
  use: (bucket: SiteBucket, key: string) => Promise<T>,
): Promise<T> {
  const name = await siteLabel(typed)
  const [bucket = '', ...key] = path.split('/')
  const { edges } = await findEdges(options)
  await using chain = await openChainFor(options)
  await using channel = await PrivateEdges.open(chain)
  const access = await openValueAccess(chain, channel, edges, name)
  return await use(new SiteBucket(access, bucket, options.preview), key.join('/'))
}

function withKey(path: string): string {
  if (/^[^/]+\/./s.test(path)) return path
  throw new Fault('input/invalid', `"${path}" has no key`, {
    hint: 'Write BUCKET/KEY, such as uploads/logo.png.',
  })
}

export async function bucketList(
  path: string,
  typed: string | undefined,
  options: BucketOptions & { readonly after?: string; readonly limit: number },
): Promise<void> {
  const { after = '', limit: countMax } = options
  if (countMax < 1 || countMax > 1000)
    throw new Fault('input/invalid', `--limit must be from 1 to 1000, not ${countMax}`)
  const listed = await withBucket(path, typed, options, (bucket, prefix) =>
    bucket.list({ prefix, after, countMax }),
  )
  if (options.json) return printJson(listed)
  const { line, table } = createTerminal()
  if (listed.objects.length === 0) return line(`${path} has no objects.`)
  table(
    ['key', 'bytes', 'uploaded'],
    listed.objects.map(({ key, sizeBytes, uploadedAt }) => [key, `${sizeBytes}`, timeText(uploadedAt)]),
  )
  if (listed.next !== undefined) line(`\n  More objects follow: --after ${JSON.stringify(listed.next)}`)
}

export async function bucketGet(
  path: string,
  file: string,
  typed: string | undefined,
  options: BucketOptions,
): Promise<void> {
  // An incomplete download must not replace the file.
  const draft = `${file}.half`
  try {
    await withBucket(withKey(path), typed, options, (bucket, key) =>
      writeFile(draft, bucket.get(key))
        .then(() => rename(draft, file))
        .catch(cause => Promise.reject(isFault(cause) ? cause : unwritten(file, cause))),
    )
  } finally {
    await rm(draft, { force: true }).catch(() => {})
  }
  if (options.json) printJson({ path, file })
  else createTerminal().line(`${file} is written.`)
}

export async function bucketPut(
  path: string,
  file: string,
  typed: string | undefined,
  options: BucketOptions & { readonly contentType?: string },
): Promise<void> {
  withKey(path)
  const bytes = await buffer(
    atMost(file === '-' ? process.stdin : createReadStream(file), putBytesMax),
  ).catch(cause => {
    throw isFault(cause) ? cause : new Fault('config/unreadable', `${file}: ${cause.message}`, { cause })
  })
  await withBucket(path, typed, options, (bucket, key) => bucket.put(key, bytes, options.contentType))
  if (options.json) printJson({ path, sizeBytes: bytes.length })
  else createTerminal().line(`${path} is stored.`)
}

export async function bucketDelete(
  path: string,
  typed: string | undefined,
  options: BucketOptions,
): Promise<void> {
  await withBucket(withKey(path), typed, options, (bucket, key) => bucket.delete(key))
  if (options.json) printJson({ path })
  else createTerminal().line(`${path} does not exist any more.`)
}
