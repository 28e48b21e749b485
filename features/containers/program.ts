// `inxt machines` and `inxt app`: applications in containers on machines of the network.

import { type Command, InvalidArgumentError, Option } from 'commander'
import { durationIn } from '../../cli/program/duration-option.ts'
import {
  example,
  granting,
  makePublicOption,
  onNetwork,
  repeatable,
  spending,
  storing,
  trustOption,
  weakenOption,
  wholeNumber,
  withJson,
} from '../../cli/program/options.ts'
import { allowOption } from '../../cli/program/publish.ts'
import { sizeBytes } from './service/compose/compose-values.ts'

const nameArg = ['<name>', 'name of the application, without suffix'] as const
const nearOption = ['--near <name>', 'prefer machines near the edges that store this site'] as const

function amount(text: string): number {
  const value = Number(text)
  if (!/^\d{1,9}(\.\d{1,9})?$/.test(text)) throw new InvalidArgumentError('It must be a number, such as 0.5.')
  return value
}

function size(text: string): number {
  const bytes = sizeBytes(text)
  if (bytes === undefined) throw new InvalidArgumentError('It must be a size, such as 512m or 8g.')
  return bytes
}

const changing = (command: Command): Command => storing(command, 180)

export function applications(program: Command): void {
  example(withJson(onNetwork(program.command('machines'))), 'inxt machines --cpu 2 --memory 4g --price-max 5')
    .description('list machines that run applications for others, nearest first, and mark those that fit')
    .option('--cpu <count>', 'CPUs that must be free', amount, 0)
    .option('--memory <size>', 'memory that must be free, such as 512m or 8g', size, 0)
    .option('--bandwidth <mbit>', 'Mbit/s that an application must be able to send', amount)
    .option('--arch <name>', 'architecture of the programs, such as amd64 or arm64')
    .option(...nearOption)
    .option(...repeatable('--country <code>', 'only machines in this country, such as DE'))
    .option('--price-max <inxt>', 'highest price of a month at full use, in INXT', amount)
    .action(async options => (await import('./commands/machines.ts')).machines(options))

  const app = program
    .command('app')
    .description('run an application in containers on machines of the network')

  example(changing(app.command('deploy')).option(...trustOption), 'inxt app deploy compose.yaml myapp')
    .description('run the services of a Compose file on the nearest machines that fit')
    .argument('<file>', 'Compose file; docs/features/compose.md says what it may contain')
    .argument(...nameArg)
    .option(...nearOption)
    .addOption(
      new Option('--engine <name>', 'use only machines with this engine').choices(['podman', 'kubernetes']),
    )
    .option('--drop-volumes', 'deploy even if the file lacks volumes of the running version', false)
    .option('--drop-silent-machines', 'drop unreachable machines, and lose data stored only there', false)
    .option(...allowOption)
    .option(...makePublicOption)
    .option(...weakenOption)
    .action(async (file, name, options) =>
      (await import('./commands/deploy.ts')).appDeploy(file, name, options),
    )

  example(withJson(onNetwork(app.command('status'))), 'inxt app status myapp')
    .description(
      'show the machines and services of an application, its last exits, and whether it has a standby',
    )
    .argument(...nameArg)
    .action(async (name, options) => (await import('./commands/status.ts')).appStatus(name, options))

  example(granting(app.command('logs')), 'inxt app logs myapp --follow')
    .description('show the logs of your application; its deploy key is enough')
    .argument(...nameArg)
    .option('--follow', 'print new lines until Ctrl-C', false)
    .action(async (name, options) =>
      (await import('../../cli/commands/request-log/logs.ts')).logs(name, {
        ...options,
        isApplication: true,
      }),
    )

  const orders = [
    ['restart', 'stop and start the services of an application; their files stay', ' --service web'],
    ['stop', 'stop the services of an application until `inxt app start` or the next deployment', ''],
    ['start', 'start the services of an application that are stopped or have exited', ''],
  ] as const
  for (const [action, description, more] of orders)
    example(granting(app.command(action)), `inxt app ${action} myapp${more}`)
      .description(description)
      .argument(...nameArg)
      .option('--service <name>', 'only this service of the Compose file')
      .option('--timeout <seconds>', 'how long to wait for the machines', durationIn(1), 180)
      .action(async (name, options) => (await import('./commands/order.ts')).appOrder(action, name, options))

  example(granting(app.command('exec')), 'inxt app exec myapp --service db -- redis-cli info')
    .description('run a command in a container of your application; its deploy key is enough')
    .argument(...nameArg)
    .argument('<command...>', 'the command, after --')
    .option('--service <name>', 'service of the Compose file (default: the first one)', '')
    .option('-i, --interactive', 'forward standard input, with no time or output limit', false)
    .option('-t, --tty', 'as --interactive, with a terminal', false)
    .option('--machine <address>', 'machine of `inxt app status` (default: the nearest that runs it)')
    .action(async (name, command, options) =>
      (await import('./commands/exec.ts')).appExec(name, command, options),
    )

  const volume = app
    .command('volume')
    .description('copy the data of an application to this machine, and back')
  const loadVolume = () => import('./commands/volume.ts')

  example(granting(volume.command('export')), 'inxt app volume export myapp data data.tar')
    .description('write a volume to a tar archive; the application pauses while its machine packs it')
    .argument(...nameArg)
    .argument('<volume>', 'name of the volume')
    .argument('<file>', 'tar archive to write')
    .action(async (name, one, file, options) => (await loadVolume()).volumeExport(name, one, file, options))

  example(granting(volume.command('import')), 'inxt app volume import myapp data data.tar --yes')
    .description(
      'back up a volume to this machine, replace it with a tar archive, and restart the application',
    )
    .argument(...nameArg)
    .argument('<volume>', 'name of the volume')
    .argument('<file>', 'tar archive without compression')
    .option('--yes', 'confirm that the current data is replaced', false)
    .option('--skip-backup', 'do not export the current data first', false)
    .action(async (name, one, file, options) => (await loadVolume()).volumeImport(name, one, file, options))

  example(changing(app.command('scale')), 'inxt app scale myapp 3')
    .description('change the number of machines that run an application')
    .argument(...nameArg)
    .argument('<count>', 'number of machines', wholeNumber)
    .action(async (name, count, options) =>
      (await import('./commands/scale.ts')).appScale(name, count, options),
    )

  example(app.command('export'), 'inxt app export compose.yaml myapp > myapp.yaml')
    .description('print the objects that run the same services in a Kubernetes or OpenShift cluster')
    .argument('<file>', 'Compose file')
    .argument(...nameArg)
    .option('--registry <address>', 'registry with the images that the file builds', 'localhost')
    .option('--secrets', 'keep the variables in Secrets, as an edge does', false)
    .action(async (file, name, options) =>
      (await import('./commands/export.ts')).appExport(file, name, options),
    )

  example(spending(app.command('remove')), 'inxt app remove myapp')
    .description(
      'remove an application; its name and history remain, and its volumes are deleted after a week',
    )
    .argument(...nameArg)
    .action(async (name, options) =>
      (await import('../../cli/commands/names/name.ts')).unpublishSite(name, options),
    )
}

export function edge(parent: Command): void {
  example(parent.command('runtime'), 'sudo inxt edge runtime --end-all')
    .description('manage containers and volumes for the edge, as the service inxt-hosting does')
    .option('--end-all', 'stop the containers of a stopped edge, and exit', false)
    .action(async options => (await import('./commands/server/runtime.ts')).edgeRuntime(options))
}
