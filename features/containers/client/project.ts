// Reads a Compose file with the files beside it.

import { readFileSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, resolve } from 'node:path'
import { validFileText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { readTextFile } from '../../../base/io/file.ts'
import { proxyFileName } from '../../../edge/sites/proxy-file.ts'
import { isPrivateNetwork } from '../../../registry-contract/deployment/known-chains.ts'
import { type ComposeApplication, readCompose } from '../service/compose/compose-file.ts'
import { composeBytesMax } from '../service/compose/compose-yaml.ts'

export interface Project {
  /** The path of the Compose file. */
  readonly file: string
  readonly compose: ComposeApplication
  /** The text of the `_proxy.json` beside the file. */
  readonly proxyText: string | undefined
}

/** Reads a Compose file, with the variables of this process and of `.env`. Faults: config/*. */
export async function readProject(file: string): Promise<Project> {
  const readText = (path: string): string | undefined => {
    const found = statSync(pathBeside(file, path), { throwIfNoEntry: false })
    // Python's virtual environments are often a folder named `.env`.
    if (!found?.isFile()) return undefined
    const text =
      found.size > composeBytesMax ? undefined : validFileText(readFileSync(pathBeside(file, path)))
    if (text !== undefined && !text.includes('\0')) return text
    throw new Fault('config/invalid', `${path} must be UTF-8 text of at most ${composeBytesMax} bytes`)
  }
  const compose = readCompose(await readTextFile(file, composeBytesMax), process.env, { readText })
  return { file, compose, proxyText: readText(proxyFileName) }
}

/** Returns the absolute form of a path that the Compose file `file` names. */
export function pathBeside(file: string, path: string): string {
  return resolve(dirname(file), path.replace(/^~(?=\/|$)/, homedir))
}

/** Encrypts the images by default on an open network, where everybody could read them by their CID. */
export function withImageDefault(project: Project, network: { readonly chainId: number }): Project {
  const { hasPrivateImages = !isPrivateNetwork(network) } = project.compose
  return { ...project, compose: { ...project.compose, hasPrivateImages } }
}
