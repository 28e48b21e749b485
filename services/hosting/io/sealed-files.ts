// Encrypts the private files of an application before they are published, and opens them on its machines.

import { execFile } from 'node:child_process'
import { createReadStream } from 'node:fs'
import { chmod, chown, lstat, mkdir, readdir, readFile, rename, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { Fault } from '../../../base/fault.ts'
import type { Application } from '../application.ts'
import {
  copiesFile,
  parseSealedServices,
  type Runtime,
  type SealedServices,
  servicesBytesMax,
  servicesFile,
} from '../sealed-services.ts'
import { firstUser } from './podman.ts'
import { asRootOf, decryptArchive, encryptArchive, extractVolume } from './volume-archive.ts'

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

/** Unpacks the user's files into `to`, as root of the application. Faults: bytes/malformed, app/failed. */
export async function extractCopies(
  pid: number,
  folder: string,
  copies: Runtime['copies'],
  to: string,
): Promise<void> {
  await rm(to, { recursive: true, force: true })
  await mkdir(to, { mode: 0o700 })
  await chown(to, firstUser, firstUser)
  await extractVolume(pid, createReadStream(join(folder, copiesFile)), to, ['--no-same-owner'])
  for (const { entry, isReadOnly } of copies) {
    // Podman would follow a link, and mount a file of the machine.
    const found = await lstat(join(to, `${entry}`)).catch(() => undefined)
    if (!found?.isFile() && !found?.isDirectory())
      throw new Fault('bytes/malformed', `the copy ${entry} of the application is no file or folder`)
    // The users of the publisher's machine mean nothing here. MySQL ignores files that everybody may write.
    const script = `chmod -R a+rX,a-s "$0"${isReadOnly ? '' : ' && find "$0" -type d -exec chmod a+w {} +'}`
    await promisify(execFile)('nsenter', [...asRootOf(pid), 'sh', '-c', script, `./${entry}`], {
      cwd: to,
    }).catch(cause => {
      throw new Fault('app/failed', `the copy ${entry} of the application cannot be made readable`, {
        cause,
      })
    })
  }
  // The archive has replaced the mode of the folder.
  await chmod(to, 0o700)
}
