// `inxt bucket`: lists, reads, writes and deletes the objects of a site.

import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { Fault, isFault } from '../../../base/fault.ts'
import { timeText } from '../../../cli/commands/publish/publication-options.ts'
import type { AccountOptions } from '../../../cli/open-chain.ts'
import { requestFor } from '../../../cli/request-for.ts'
import { createTerminal, printJson } from '../../../cli/terminal.ts'
import { dataLabel } from '../../../client/project/read-project.ts'
import { atMost } from '../../../edge/semantics/body.ts'
import { putBytesMax } from '../api/objects.ts'
import {
  deleteObject,
  downloadObject,
  type KeyRange,
  listObjects,
  type ObjectRequest,
  putFolder,
  putObject,
} from '../client/site-data.ts'

type BucketOptions = AccountOptions & { readonly json: boolean; readonly preview: boolean }

/** `path` is the name of a bucket, a slash and a key. */
async function objectAt(
  path: string,
  typed: string | undefined,
  options: BucketOptions,
): Promise<ObjectRequest> {
  const site = await dataLabel(typed, options)
  const [bucket = '', ...key] = path.split('/')
  return { ...(await requestFor(options)), site, bucket, key: key.join('/'), isPreview: options.preview }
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
  options: BucketOptions & KeyRange,
): Promise<void> {
  const { key: prefix, ...bucket } = await objectAt(path, typed, options)
  const listed = await listObjects({ ...bucket, prefix, after: options.after, limit: options.limit })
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
  await downloadObject({ ...(await objectAt(withKey(path), typed, options)), file })
  if (options.json) printJson({ path, file })
  else createTerminal().line(`${file} is written.`)
}

export async function bucketPut(
  path: string,
  file: string,
  typed: string | undefined,
  options: BucketOptions & { readonly contentType?: string },
): Promise<void> {
  if (file !== '-' && (await stat(file).catch(() => undefined))?.isDirectory()) {
    const { key, ...bucket } = await objectAt(path, typed, options)
    const prefix = key.replace(/[^/]$/, '$&/')
    const stored = await putFolder({ ...bucket, folder: file, prefix, contentType: options.contentType })
    if (options.json) return printJson({ path, ...stored })
    return createTerminal().line(
      `Stored ${stored.objects} object${stored.objects === 1 ? '' : 's'} in ${path}.`,
    )
  }
  withKey(path)
  const bytes = await buffer(
    atMost(file === '-' ? process.stdin : createReadStream(file), putBytesMax),
  ).catch(cause => {
    throw isFault(cause) ? cause : new Fault('config/unreadable', `${file}: ${cause.message}`, { cause })
  })
  await putObject({ ...(await objectAt(path, typed, options)), bytes, contentType: options.contentType })
  if (options.json) printJson({ path, sizeBytes: bytes.length })
  else createTerminal().line(`${path} is stored.`)
}

export async function bucketDelete(
  path: string,
  typed: string | undefined,
  options: BucketOptions,
): Promise<void> {
  await deleteObject(await objectAt(withKey(path), typed, options))
  if (options.json) printJson({ path })
  else createTerminal().line(`${path} no longer exists.`)
}
