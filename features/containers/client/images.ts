// Writes the images of an application to a folder that is published: one archive in OCI's layout for each service.
//
// Images come from Podman or Docker of this machine, from a folder with a Containerfile, or from an archive. Layers are
// files of their own, so those that did not change are not uploaded again.

import { execFile } from 'node:child_process'
import { cp, mkdir, readFile, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { Fault, withoutFault } from '../../../base/fault.ts'
import type { ComposeService, NamedImage, Recipe } from '../service/compose/compose-service.ts'
import { pathBeside } from './project.ts'

/** Field names follow the image configuration. */
export interface ImageSettings {
  readonly Volumes?: Readonly<Record<string, unknown>> | null
  readonly Healthcheck?:
    | ({ readonly Test?: readonly string[] } & Partial<
        Record<'Interval' | 'Timeout' | 'StartPeriod' | 'StartInterval' | 'Retries', number>
      >)
    | undefined
}

export interface ImageOptions {
  /** Paths are relative to this Compose file. */
  readonly file: string
  readonly folder: string
  readonly architecture: string
  readonly isPrivate: boolean
  readonly warn: (text: string) => void
}

interface PackedImage {
  /** Image reference in the published service. */
  readonly image: string
  readonly architecture: string
  readonly settings: ImageSettings
}

const archives = /^(oci|oci-archive|docker-archive):(.+)$/
/** Podman and Docker print a summary of several lines after the cause. */
const errorLinesMax = 30
const outputBytesMax = 64 * 1024 * 1024

/** Faults: tool/missing, input/invalid, build/failed. */
export async function writeImage(
  name: string,
  source: ComposeService['source'],
  options: ImageOptions,
): Promise<PackedImage> {
  await mkdir(join(options.folder, 'images'), { recursive: true })
  const [, transport, path] = ('image' in source && archives.exec(source.image)) || []
  const packed = await (transport === undefined
    ? saveImage(name, source, options)
    : copyArchive(name, transport, pathBeside(options.file, path!), options.folder))
  if (packed.architecture === options.architecture) return packed
  const what = `services.${name}: the image is for ${packed.architecture}, and the machines for ${options.architecture}`
  throw new Fault('input/invalid', what, {
    hint: `Write "platform: linux/${packed.architecture}", or use another image.`,
  })
}

/** In a Compose file, a name without a registry means Docker Hub. Podman would ask which one is meant. */
export function fullImageName(image: string): string {
  const [first, second] = image.split('/')
  if (second === undefined) return `docker.io/library/${image}`
  return /[.:]|^localhost$/.test(first!) ? image : `docker.io/${image}`
}

async function saveImage(
  name: string,
  source: ComposeService['source'],
  options: ImageOptions,
): Promise<PackedImage> {
  const tool = await findTool()
  const id = 'image' in source ? await findImage(tool, source, options) : await build(tool, source, options)
  const found = (await inspect(tool, id))!
  const [image, words] =
    tool === 'podman'
      ? [`oci:images/${name}`, ['--quiet', '--format', 'oci-dir']]
      : [`docker-archive:images/${name}.tar`, []]
  await runTool(tool, ['save', ...words, '--output', join(options.folder, image.split(':')[1]!), id])
  // Podman has the health check beside the configuration.
  const settings = {
    ...found.Config,
    Healthcheck: found.Config?.Healthcheck ?? found.Healthcheck ?? undefined,
  }
  return { image, architecture: found.Architecture, settings }
}

async function copyArchive(
  name: string,
  transport: string,
  path: string,
  folder: string,
): Promise<PackedImage> {
  const found = await stat(path).catch(() => undefined)
  if (found === undefined) throw new Fault('input/invalid', `services.${name}.image: there is no ${path}`)
  const file = found.isDirectory() ? name : `${name}.tar`
  await cp(path, join(folder, 'images', file), { recursive: true })
  const unpack = (entry: string): Promise<string> => runTool('tar', ['-xOf', path, entry])
  const read = async (entry: string) =>
    JSON.parse(
      await (found.isDirectory()
        ? readFile(join(path, entry), 'utf8')
        : unpack(entry).catch(() => unpack(`./${entry}`))),
    )
  const readBlob = ({ digest }: { digest: string }) => read(`blobs/${digest.replace(':', '/')}`)
  try {
    const { architecture, config } = await (transport === 'docker-archive'
      ? read((await read('manifest.json'))[0].Config)
      : readBlob((await readBlob((await read('index.json')).manifests[0])).config))
    return { image: `${transport}:images/${file}`, architecture, settings: config ?? {} }
  } catch (cause) {
    throw new Fault('input/invalid', `services.${name}.image: ${path} is not an image of type ${transport}`, {
      cause,
    })
  }
}

/** Podman first, because it needs no service. */
async function findTool(): Promise<'podman' | 'docker'> {
  for (const tool of ['podman', 'docker'] as const)
    if ((await runTool(tool, ['version']).catch(withoutFault)) !== undefined) return tool
  throw new Fault('tool/missing', 'neither podman nor docker works on this machine', {
    hint: 'Install one of them, or name an archive: image: oci-archive:./app.tar',
  })
}

/** By default, images that this machine does not have for the architecture are fetched from their registry. */
async function findImage(
  tool: string,
  { image, pull }: NamedImage,
  { architecture }: ImageOptions,
): Promise<string> {
  if (pull !== 'always' && (await inspect(tool, image))?.Architecture === architecture) return image
  if (pull === 'never')
    throw new Fault(
      'input/invalid',
      `${tool} has no image ${image} for ${architecture}, and pull_policy is never`,
      {
        hint: 'Build or pull the image, or remove pull_policy.',
      },
    )
  await runTool(tool, ['pull', '--quiet', `--platform=linux/${architecture}`, fullImageName(image)])
  return fullImageName(image)
}

type Inspected = { Architecture: string; Config?: ImageSettings } & Pick<ImageSettings, 'Healthcheck'>

async function inspect(tool: string, image: string): Promise<Inspected | undefined> {
  const text = await runTool(tool, ['image', 'inspect', image]).catch(withoutFault)
  return text === undefined ? undefined : JSON.parse(text)[0]
}

async function build(
  tool: string,
  { folder, file, target, args, pullsBase, skipsCache }: Recipe,
  options: ImageOptions,
): Promise<string> {
  const context = /^(\w+:\/\/|git@)/.test(folder) ? folder : pathBeside(options.file, folder)
  if (!options.isPrivate && Object.keys(args).length > 0)
    options.warn(`whoever can read the image can read its build arguments ${Object.keys(args).join(', ')}`)
  const output = await runTool(tool, [
    'build',
    '--quiet',
    `--platform=linux/${options.architecture}`,
    // OCI's format has no HEALTHCHECK.
    ...(tool === 'podman' ? ['--format=docker'] : []),
    ...(pullsBase ? [tool === 'podman' ? '--pull-always' : '--pull'] : []),
    ...(skipsCache ? ['--no-cache'] : []),
    ...(file === '' ? [] : [`--file=${resolve(context, file)}`]),
    ...(target === '' ? [] : [`--target=${target}`]),
    ...Object.entries(args).map(([key, value]) => `--build-arg=${key}=${value}`),
    context,
  ])
  return output.trim().split('\n').at(-1)!
}

/** Returns the output. Fault build/failed. */
export async function runTool(tool: string, words: readonly string[]): Promise<string> {
  try {
    return (await promisify(execFile)(tool, words, { maxBuffer: outputBytesMax })).stdout
  } catch (error) {
    const text = `${(error as { stderr?: string }).stderr || (error as Error).message}`.trim()
    const lines = text.split('\n').slice(-errorLinesMax)
    throw new Fault('build/failed', `${tool} ${words[0]}: ${lines.join('\n')}`, {
      hint: 'Read the output of the program above.',
    })
  }
}
