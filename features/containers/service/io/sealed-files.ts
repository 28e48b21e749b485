// Encrypts the private files of an application before they are published, and opens them on its machines.

import { lstat, readdir, readFile, rename } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { Fault } from '../../../../base/fault.ts'
import type { Application } from '../application.ts'
import {
  copiesFile,
  parseSealedServices,
  type SealedServices,
  servicesBytesMax,
  servicesFile,
} from '../sealed-services.ts'
import { decryptArchive, encryptArchive } from './volume-archive.ts'

/** Encrypts the private files below `folder` in place. */
export async function sealFiles(folder: string, key: Uint8Array, hasPrivateImages: boolean): Promise<void> {
  for (const file of [join(folder, servicesFile), ...(await otherPrivateFiles(folder, hasPrivateImages))])
    await rename(join(dirname(file), await encryptArchive(file, key, dirname(file))), file)
}

/** Decrypts them in place, to at most `bytesMax` together. Faults: bytes/malformed, bytes/too-large. */
export async function openFiles(
  folder: string,
  key: Uint8Array,
  application: Application,
  bytesMax: number,
): Promise<SealedServices> {
  const open = async (file: string, fileBytesMax: number): Promise<number> => {
    const size = await lstat(file).catch(() => undefined)
    if (!size?.isFile())
      throw new Fault('bytes/malformed', `the application lacks the file ${basename(file)}`)
    const plain = join(folder, 'plain')
    await decryptArchive(file, key, plain, fileBytesMax)
    await rename(plain, file)
    return (await lstat(file)).size
  }
  await open(join(folder, servicesFile), servicesBytesMax)
  const sealed = parseSealedServices(await readFile(join(folder, servicesFile), 'utf8'), application)
  let leftBytes = bytesMax
  for (const file of await otherPrivateFiles(folder, sealed.hasPrivateImages))
    leftBytes -= await open(file, leftBytes)
  return sealed
}

async function otherPrivateFiles(folder: string, hasPrivateImages: boolean): Promise<string[]> {
  const entries = await readdir(join(folder, 'images'), { recursive: true, withFileTypes: true })
  return entries
    .flatMap(entry => (entry.isFile() ? join(entry.parentPath, entry.name) : []))
    .filter(file =>
      hasPrivateImages ? file !== join(folder, servicesFile) : file === join(folder, copiesFile),
    )
}
