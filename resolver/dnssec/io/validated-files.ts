// Keeps validated zones on disk, so that an edge serves them at once after a restart.
//
// Validation takes a tenth of a millisecond for each signature, on a thread that must start first. Its result depends
// on nothing but the published octets, the program and the time. So a kept result is used for the same octets and the
// same version of the program, while no signature has expired.

import { createHash } from 'node:crypto'
import { readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { deserialize, serialize } from 'node:v8'
import { sharedBytes, sharedWords } from '../../../base/cross-thread-arrays.ts'
import { withoutFault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { versionText } from '../../../base/io/version.ts'
import { isBefore, lifeLeftS } from '../rrsig.ts'
import type { PublishedFiles, ValidatedZone } from '../validate-publication.ts'
import type { ValidateZone } from './validation-workers.ts'

const sumBytes = 32

/** `bytesMax` limits the folder; the oldest results are removed first. */
export function keepValidated(folder: string, bytesMax: number, validate: ValidateZone): ValidateZone {
  return async (files, nowS, choice) => {
    const file = join(folder, nameOf(files))
    const kept = await read(file)
    if (kept !== undefined && isCurrent(kept, nowS)) return { zone: kept }
    const result = await validate(files, nowS, choice)
    if ('zone' in result) void write(file, result.zone).then(() => prune(folder, bytesMax))
    return result
  }
}

function nameOf({ zone, addresses }: PublishedFiles): string {
  const hash = createHash('sha256').update(versionText()).update(`\0${zone.length}\0`).update(zone)
  return hash.update(addresses ?? '').digest('hex')
}

function isCurrent({ spans }: ValidatedZone, nowS: number): boolean {
  return spans.every(span => lifeLeftS(span, nowS) > 0 && !isBefore(nowS, span.inceptionAtS))
}

/** Returns undefined for a missing or damaged file. */
async function read(file: string): Promise<ValidatedZone | undefined> {
  const bytes = await readFile(file).catch(() => undefined)
  if (bytes === undefined || bytes.length < sumBytes) return undefined
  const body = bytes.subarray(sumBytes)
  const sum = createHash('sha256').update(body).digest()
  return sum.equals(bytes.subarray(0, sumBytes)) ? inSharedMemory(deserialize(body)) : undefined
}

/** Deserialized arrays are views of the whole file, which the DNS thread would get as a copy. */
function inSharedMemory(zone: ValidatedZone): ValidatedZone {
  const { octets, slots, links, hashing } = zone.packed
  const arrays = {
    octets: sharedBytes(octets),
    slots: sharedWords(slots),
    links: sharedWords(links),
    hashing: hashing && { ...hashing, salt: sharedBytes(hashing.salt) },
  }
  return { ...zone, packed: { ...zone.packed, ...arrays } }
}

/** Never rejects: without the file, the zone is validated again. */
async function write(file: string, zone: ValidatedZone): Promise<void> {
  const body = serialize(zone)
  const bytes = Buffer.concat([createHash('sha256').update(body).digest(), body])
  await writeWhole(file, bytes, { folder: 0o700 }).catch(withoutFault)
}

async function prune(folder: string, bytesMax: number): Promise<void> {
  const files = await Promise.all(
    (await readdir(folder).catch(() => [])).map(async name => {
      const path = join(folder, name)
      const found = await stat(path).catch(() => undefined)
      return { path, bytes: found?.size ?? 0, writtenAt: found?.mtimeMs ?? 0 }
    }),
  )
  let left = bytesMax
  for (const { path, bytes } of files.sort((a, b) => b.writtenAt - a.writtenAt)) {
    left -= bytes
    if (left < 0) await rm(path, { force: true }).catch(() => {})
  }
}
