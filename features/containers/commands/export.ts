// `inxt app export`: the objects that an edge would apply to a cluster, for the application of a Compose file.

import { mkdir, mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { Fault } from '../../../base/fault.ts'
import { printWarning, quiet } from '../../../cli/terminal.ts'
import { fullImageName } from '../client/images.ts'
import { findFolderVolumes } from '../client/mounted-folders.ts'
import { packServices } from '../client/pack-services.ts'
import { type Project, readProject } from '../client/project.ts'
import { isApplicationName } from '../service/application.ts'
import type { ComposeApplication } from '../service/compose/compose-file.ts'
import type { ComposeService } from '../service/compose/compose-service.ts'
import { readCopies } from '../service/io/read-copies.ts'
import { ApplicationObjects } from '../service/kubernetes/application-objects.ts'
import { type ClusterPlan, checkPlan } from '../service/kubernetes/cluster-plan.ts'
import { idOf, namespacePrefix } from '../service/kubernetes/object-names.ts'
import { settings as hostingSettings } from '../settings.ts'

interface ExportOptions {
  registry: string
  secrets: boolean
}

/** Shorter values of variables, such as `1`, occur in many commands by chance. */
const passwordLengthMin = 4

export async function appExport(file: string, name: string, options: ExportOptions): Promise<void> {
  process.stdout.write(await exportedText(file, name, options))
}

export async function exportedText(file: string, name: string, options: ExportOptions): Promise<string> {
  if (!isApplicationName(name))
    throw new Fault('input/invalid', `${JSON.stringify(name)} is not a valid name: use a-z, 0-9 and "-"`)
  const project = await readProject(file)
  for (const note of project.compose.notes) printWarning(note)
  const compose = withOneIngress(project.compose)
  if (compose.furtherEntrances.length > 0)
    printWarning('x-inxt.entrances: the objects have the main ingress only')
  const { entrance, count, architecture, insertedValues } = compose
  const packed = await pack({ ...project, compose }, ({ name: service, source }) =>
    'image' in source && !/^(oci|oci-archive|docker-archive):/.test(source.image)
      ? fullImageName(source.image)
      : `${options.registry}/${name}-${service}`,
  )
  for (const note of checkPlan(packed)) printWarning(note)
  const variables = packed.services.flatMap(one => Object.values(one.environment))
  const privateValues = [...insertedValues, ...variables.filter(value => value.length >= passwordLengthMin)]
  const all = new ApplicationObjects({
    ...packed,
    name,
    namespace: namespacePrefix + (name.length > 54 ? idOf(name) : name),
    entrance,
    replicas: count,
    hasPlainVariables: !options.secrets,
    isPrivate: word => options.secrets && privateValues.some(value => word.includes(value)),
    helperImage: hostingSettings['hosting.helperImage'].default,
    volumeBytes: hostingSettings['hosting.volumeBytesMax'].default,
    storageClass: '',
    hasUserNamespaces: false,
    publicPorts: '1-65535',
    architecture,
    registryAuth: undefined,
  }).all()
  if (variables.length > 0 || all.some(({ kind }) => kind === 'Secret'))
    printWarning('the output has the values of all variables and mounted files, so keep it private')
  printWarning('images are not read, so the Compose file must repeat their VOLUME and HEALTHCHECK')
  // kubectl reads YAML 1.1, in which `yes` and `on` are booleans.
  const format = { aliasDuplicateObjects: false, version: '1.1' } as const
  return all.map(one => stringify(one, format)).join('---\n')
}

/** An edge tries each service if the file does not say which one has the port. A Service of a cluster cannot. */
function withOneIngress(compose: ComposeApplication): ComposeApplication {
  const { services } = compose
  if (services.filter(one => one.isEntrance).length === 1) return compose
  const needed = services.flatMap(({ waitsFor }) => waitsFor.map(({ service }) => service))
  const front = services.find(({ name }) => !needed.includes(name))!
  printWarning(`visitors reach ${front.name}; x-inxt.service chooses another service`)
  return { ...compose, services: services.map(one => ({ ...one, isEntrance: one === front })) }
}

async function pack(
  project: Project,
  nameImage: (service: ComposeService) => string,
): Promise<Pick<ClusterPlan, 'services' | 'copies'>> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-app-'))
  await mkdir(join(folder.path, 'images'))
  const services = await packServices({
    ...project,
    architecture: '',
    folderVolumes: await findFolderVolumes(project, undefined),
    folder: folder.path,
    steps: quiet,
    warn: printWarning,
    nameImage,
  })
  return { services, copies: await readCopies(folder.path, services) }
}
