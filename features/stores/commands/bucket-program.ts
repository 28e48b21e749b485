// `inxt bucket`: the objects that the functions of a site store.

import type { Command } from 'commander'
import { example, granting, wholeNumber } from '../../../cli/program/options.ts'
import { siteArg } from '../../../cli/program/publish.ts'

export function addBucket(program: Command): void {
  const bucket = program.command('bucket').description('read and change the objects in the buckets of a site')
  const pathArg = ['<path>', 'name of the bucket, a slash, and the key'] as const
  const load = () => import('./bucket.ts')
  const command = (name: string, line: string): Command =>
    example(granting(bucket.command(name)), line).option('--preview', 'use the bucket of the previews', false)

  command('list', 'inxt bucket list uploads/photos/ mysite')
    .description('list the objects')
    .argument('<path>', 'name of the bucket, and after a slash the start of the keys')
    .argument(...siteArg)
    .option('--after <key>', 'begin after this key')
    .option('--limit <count>', 'number of objects', wholeNumber, 100)
    .action(async (path, name, options) => (await load()).bucketList(path, name, options))

  command('get', 'inxt bucket get uploads/logo.png logo.png mysite')
    .description('write an object to a file')
    .argument(...pathArg)
    .argument('<file>', 'the file, which is replaced')
    .argument(...siteArg)
    .action(async (path, file, name, options) => (await load()).bucketGet(path, file, name, options))

  command('put', 'inxt bucket put uploads/logo.png logo.png mysite --content-type image/png')
    .description('store a file as an object, or all files of a folder')
    .argument(
      '<path>',
      'name of the bucket, a slash, and the key; for a folder, the key is an optional prefix',
    )
    .argument('<file>', 'the file, a folder, or - for standard input')
    .argument(...siteArg)
    .option('--content-type <type>', 'media type of the object')
    .option('--yes', 'create a bucket that the live version does not bind')
    .action(async (path, file, name, options) => (await load()).bucketPut(path, file, name, options))

  command('delete', 'inxt bucket delete uploads/logo.png mysite')
    .description('delete an object')
    .argument(...pathArg)
    .argument(...siteArg)
    .action(async (path, name, options) => (await load()).bucketDelete(path, name, options))
}
