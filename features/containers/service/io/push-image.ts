// Copies a published image to the registry from which the nodes of a cluster pull, with skopeo.

import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Fault } from '../../../../base/fault.ts'
import { readTextFile, readWholeFile } from '../../../../base/io/file.ts'
import { parseSecretJson } from '../../../../base/io/secret-json.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import { ClusterFault } from './cluster-api.ts'

const pushMs = 600_000
const authBytesMax = 64 * 1024

/** Faults: tool/missing, app/failed. */
export async function skopeo(args: readonly string[], cwd?: string): Promise<string> {
  try {
    return (await promisify(execFile)('skopeo', args, { cwd, timeout: pushMs })).stdout
  } catch (error) {
    const { code, stderr } = error as { code?: unknown; stderr?: string }
    if (code === 'ENOENT') throw new Fault('tool/missing', 'skopeo is not installed')
    throw new ClusterFault('an image cannot be copied to the registry of the cluster', stderr?.trim() ?? '')
  }
}

/**
 * `source` is within `folder`, such as `oci:images/web`. Returns the name of the image with its digest, so no tag that
 * an application chooses can displace the image of another one. Faults: app/failed, bytes/malformed.
 */
export async function pushImage(
  settings: Settings,
  folder: string,
  source: string,
  repository: string,
): Promise<string> {
  const registry = settings['hosting.registry']
  const authFile = settings['hosting.registryAuth']
  const common = ['--insecure-policy', `--tmpdir=${folder}`]
  const manifest = await skopeo([...common, 'inspect', '--raw', source], folder)
  if (!isWhole(manifest))
    throw new Fault('bytes/malformed', 'an image has layers that are not published with it')
  const name = `${registry.replace(/^http:\/\//, '')}/${repository}`
  const options = [
    '--quiet',
    '--digestfile=digest',
    `--dest-tls-verify=${!registry.startsWith('http://')}`,
    authFile === '' ? '--dest-no-creds' : `--dest-authfile=${authFile}`,
  ]
  await skopeo([...common, 'copy', ...options, source, `docker://${name}:latest`], folder)
  return `${name}@${await readFile(join(folder, 'digest'), 'utf8')}`
}

/**
 * A layer can name a URL, which skopeo and the nodes would fetch, and a list of images can hide such a layer. Go reads
 * the keys of JSON in any case and with escapes, so the text must have neither.
 */
function isWhole(manifest: string): boolean {
  const keys = [...manifest.matchAll(/"((?:\\.|[^"\\])*)"(\s*:)?/gs)].flatMap(([, key, colon]) =>
    colon ? key! : [],
  )
  return (
    keys.includes('layers') && keys.every(key => /^[ -[\]-~]*$/.test(key) && !/^(urls|manifests)$/i.test(key))
  )
}

/** Returns undefined if the registry needs no login. Fault config/unreadable. */
export async function readRegistryAuth(settings: Settings): Promise<string | undefined> {
  const file = settings['hosting.registryAuth']
  return file === '' ? undefined : readTextFile(file, authBytesMax)
}

/** Faults: config/unreadable, config/invalid. */
export async function checkAuthFile(file: string): Promise<void> {
  const { auths } = parseSecretJson(await readTextFile(file, authBytesMax), file)
  if (typeof auths !== 'object' || auths === null)
    throw new Fault('config/invalid', `${file}: there is no object "auths" with the login`)
  const bytes = await readWholeFile(file, authBytesMax)
  try {
    JSON.parse(bytes.toString())
  } catch {
    const form = 'UTF-8 without a byte order mark, comments or trailing commas'
    throw new Fault('config/invalid', `${file}: skopeo reads this file, so it must be ${form}`)
  }
}
