import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, before, describe, test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import type { SelectionOptions } from './excluded-files.ts'
import { canBeIncluded, isWorthNoting, scanFolder } from './scan-folder.ts'

let home = ''
before(async () => {
  home = await mkdtemp(join(tmpdir(), 'inxt-scan-'))
})
after(() => rm(home, { recursive: true }))

let count = 0
/** Files with their own path as content, unless another content is given. */
async function folder(paths: readonly string[], contents: Record<string, string> = {}): Promise<string> {
  const top = join(home, `${++count}`)
  await mkdir(top)
  for (const path of [...paths, ...Object.keys(contents)]) {
    await mkdir(dirname(join(top, path)), { recursive: true })
    await writeFile(join(top, path), contents[path] ?? path)
  }
  return top
}

async function scan(top: string, options?: SelectionOptions) {
  const { files, skipped } = await scanFolder(top, options)
  const reasons = Object.fromEntries(skipped.map(({ path, reason }) => [path, reason]))
  return { files: [...files.keys()], reasons }
}

const secrets = [
  '.env',
  '.env.local',
  '.ENV',
  'api/.env.production',
  '.npmrc',
  '.netrc',
  '.htpasswd',
  '.bash_history',
  'id_rsa',
  'keys/id_ed25519',
  'server.p12',
  'wallet.jks',
  '.dev.vars',
  '.git-credentials',
  'env.local',
  'terraform.tfstate',
  'infra/terraform.tfstate.backup',
  'prod.tfvars',
  'wp-config.php',
  'wp-config.php.bak',
  'wp-config.php.txt',
  'terraform.tfstate.bak',
  'tfplan',
  'prod.dump.gz',
  'db.sqlite3',
  'moved.db-wal',
  'app.sqlite.gz',
  'app.db.zst',
  'app.db3.tar.gz',
  'site.sql.tar.gz',
  'backup.sql',
  'shop.sql.gz',
  'shop.dump',
]
const secretFolders = ['.git/', '.ssh/', '.aws/', 'sub/.git/', '.inxt/', '.inxt-aside/']

describe('the files of a site', () => {
  test('.well-known is published, other hidden names are listed', async () => {
    const top = await folder([
      'index.html',
      '.well-known/security.txt',
      '.well-known/.x',
      '.nojekyll',
      '.cache/a',
    ])
    assert.deepEqual(await scan(top), {
      files: ['.well-known/security.txt', 'index.html'],
      reasons: { '.cache/': 'hidden', '.nojekyll': 'hidden', '.well-known/.x': 'hidden' },
    })
    const { files } = await scan(top, { hidden: true })
    assert.deepEqual(files, [
      '.cache/a',
      '.nojekyll',
      '.well-known/.x',
      '.well-known/security.txt',
      'index.html',
    ])
  })

  test('secrets are never published, with or without hidden names', async () => {
    const top = await folder(['index.html', ...secrets, ...secretFolders.map(path => `${path}config`)], {
      'tls/server.key': '-----BEGIN EC PRIVATE KEY-----\nMHc',
      'tls/chain.pem': 'notes\n-----BEGIN PRIVATE KEY-----\nMHc',
      'tls/root.pem': '-----BEGIN CERTIFICATE-----\nMII',
      deploy_key: '-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl',
      'Kexample.com.+013+00001.private': 'Private-key-format: v1.3\nAlgorithm: 13\n',
      'firebase-admin.json': '{"type":"service_account","private_key":"-----BEGIN PRIVATE KEY-----\\nMII"}',
      'wallet.json': '{"crypto":{"kdf":"scrypt","kdfparams": {}},"version":3}',
      'data.json': '{"type":"keys"}',
      LICENSE: 'MIT',
      'slides.key': 'PK',
      'id_rsa.pub': 'ssh-rsa AAAA',
    })
    const keys = ['deploy_key', 'Kexample.com.+013+00001.private', 'firebase-admin.json', 'wallet.json']
    const expected = [...secrets, ...secretFolders, 'tls/server.key', 'tls/chain.pem', ...keys]
    for (const hidden of [false, true]) {
      const { files, reasons } = await scan(top, { hidden })
      assert.deepEqual(files, [
        'LICENSE',
        'data.json',
        'id_rsa.pub',
        'index.html',
        'slides.key',
        'tls/root.pem',
      ])
      assert.deepEqual(reasons, Object.fromEntries(expected.map(path => [path, 'secret'])))
    }
  })

  test('SQL with rows and PHP code are left out, but a schema and pages about them are not', async () => {
    const withheld = {
      'config.php': '<?php\n$password = "a";',
      'config.php~': '<?\n$password = "a";',
      'large.sql': '-- a long schema\n'.repeat(70_000),
      'mysql.sql': '-- MySQL dump\r\nINSERT INTO `users` VALUES (1);',
      'mysql.sql.old': 'INSERT INTO users VALUES (1);',
      'postgres.SQL': 'CREATE TABLE users (id int);\nCOPY public.users (id) FROM stdin;\n1\n',
    }
    const published = {
      'env.js': '',
      'example.php.txt': '<?php echo 1;',
      'index.php': '<!doctype html>&lt;?php',
      'schema.sql': 'CREATE TABLE users (id int); -- then INSERT INTO it',
      'terraform.tfstate.html': '',
      'wp-config.php.html': '',
    }
    const top = await folder([], { ...withheld, ...published })
    await writeFile(join(top, 'powershell.sql'), '\ufeffINSERT INTO users VALUES (1);', 'utf16le')
    const { files, reasons } = await scan(top)
    assert.deepEqual(files, Object.keys(published))
    assert.deepEqual(Object.keys(reasons), [...Object.keys(withheld), 'powershell.sql'])
    assert.ok((await scan(top, { include: ['mysql.sql'] })).files.includes('mysql.sql'))
  })

  test('an SQLite database is left out under any name, with its log', async () => {
    const published = { 'other.db': 'x'.repeat(4096), 'travel-journal': 'Day 1', travel: 'Plans' }
    const top = await folder(['store.br'], published)
    for (const name of ['app.sqlite', 'data.db', 'data.db.1', 'roads.gpkg']) {
      using database = new DatabaseSync(join(top, name))
      database.exec('CREATE TABLE users (password)')
    }
    using running = new DatabaseSync(join(top, 'store'))
    running.exec("PRAGMA journal_mode = WAL; CREATE TABLE users (password); INSERT INTO users VALUES ('a')")
    await symlink('data.db', join(top, 'latest.bin'))
    const withheld = [
      'app.sqlite',
      'data.db',
      'data.db.1',
      'latest.bin',
      'store',
      'store-shm',
      'store-wal',
      'store.br',
    ]
    assert.deepEqual(await scan(top), {
      files: ['other.db', 'roads.gpkg', 'travel', 'travel-journal'],
      reasons: Object.fromEntries(withheld.map(path => [path, 'secret'])),
    })
    assert.ok((await scan(top, { include: ['data.db'] })).files.includes('data.db'))
  })

  test('naming a folder publishes the databases directly in it, but no other secret', async () => {
    const top = await folder(['repodata/.env', 'repodata/1f3a-primary.sqlite.bz2', 'repodata/old/app.db.gz'])
    assert.deepEqual(await scan(top, { include: ['repodata'] }), {
      files: ['repodata/1f3a-primary.sqlite.bz2'],
      reasons: { 'repodata/.env': 'secret', 'repodata/old/app.db.gz': 'secret' },
    })
  })

  test('a file is published if it is named, also in a folder that is left out', async () => {
    const top = await folder([
      'index.html',
      '.env',
      '.env.local',
      '.git/config',
      '.git/HEAD',
      'node_modules/a/b.js',
    ])
    const include = ['.env', './.git/HEAD', 'node_modules/a/']
    const { files, reasons } = await scan(top, { include })
    assert.deepEqual(files, ['.env', '.git/HEAD', 'index.html', 'node_modules/a/b.js'])
    assert.deepEqual(reasons, { '.env.local': 'secret', '.git/': 'secret', 'node_modules/': 'ignored' })
    await assert.rejects(scan(top, { include: ['.envv'] }), error => isFault(error, 'input/invalid'))
  })

  test('the ignore file has the syntax of .gitignore', async () => {
    const ignore = '# drafts\n*.draft.html\n/build/\n!keep.draft.html\n!node_modules/\n'
    const paths = [
      'a.draft.html',
      'keep.draft.html',
      'build/x',
      'sub/build/y',
      'node_modules/z.js',
      'Thumbs.db',
    ]
    const top = await folder(paths, { '.inxtignore': ignore })
    assert.deepEqual(await scan(top, { hidden: true }), {
      files: ['keep.draft.html', 'node_modules/z.js', 'sub/build/y'],
      reasons: {
        '.inxtignore': 'ignored',
        'Thumbs.db': 'ignored',
        'a.draft.html': 'ignored',
        'build/': 'ignored',
      },
    })
  })

  test('a rule file in UTF-16 is published in UTF-8, and other files stay as they are', async () => {
    const top = await folder([])
    for (const name of ['_headers', 'a.txt']) await writeFile(join(top, name), '\ufeff/é', 'utf16le')
    const { files } = await scanFolder(top)
    assert.deepEqual(files.get('_headers')!.content, new TextEncoder().encode('/é'))
    assert.equal(files.get('a.txt')!.content, undefined)
  })

  test('the ignore file may be saved by Windows', async () => {
    const top = await folder(['a/x', 'b/x', 'c'], { '.inxtignore': '\ufeffa/\r\nb/\r\n' })
    assert.deepEqual((await scan(top)).files, ['c'])
    await writeFile(join(top, '.inxtignore'), 'a/\n', 'utf16le')
    await assert.rejects(scan(top), error => isFault(error, 'config/invalid') && /UTF-8/.test(error.message))
  })

  test('symbolic links are followed within the folder', async () => {
    const top = await folder(['page.html', 'docs/index.html', '.env', '.git/config'])
    const links = {
      'index.html': 'page.html',
      manual: 'docs',
      'docs/up': '..',
      'env.txt': '.env',
      'config.txt': '.git/config',
      passwd: '/etc/passwd',
      parent: '..',
      gone: 'nowhere',
      self: 'self',
    }
    for (const [path, target] of Object.entries(links)) await symlink(target, join(top, path))
    const { files, reasons } = await scan(top)
    assert.deepEqual(files, ['docs/index.html', 'index.html', 'manual/index.html', 'page.html'])
    assert.deepEqual(reasons, {
      '.env': 'secret',
      '.git/': 'secret',
      'env.txt': 'secret',
      'config.txt': 'secret',
      'docs/up': 'loop',
      'manual/up': 'loop',
      passwd: 'outside',
      parent: 'outside',
      gone: 'broken',
      self: 'broken',
    })
    const included = await scanFolder(top, {
      include: ['.env', '.git', '.git/config', 'env.txt', 'config.txt', 'passwd'],
    })
    assert.deepEqual(included.skipped.filter(canBeIncluded), [])
    assert.ok(included.skipped.some(({ path }) => path === 'passwd'))
  })

  test('pipes and names that are not UTF-8 are listed', async () => {
    const top = await folder(['a'])
    execFileSync('mkfifo', [join(top, 'pipe')])
    await writeFile(Buffer.concat([Buffer.from(`${top}/`), Buffer.from([0x66, 0xff])]), 'x')
    assert.deepEqual(await scan(top), { files: ['a'], reasons: { pipe: 'special', 'f\ufffd': 'unnamed' } })
  })

  test('a folder that does not exist, and a file, are Faults', async () => {
    const top = await folder(['a'])
    for (const path of [join(top, 'gone'), join(top, 'a')]) {
      await assert.rejects(
        scan(path),
        error => isFault(error, 'config/unreadable') && error.message.includes(path),
      )
    }
  })
})

test('the migrations of a database are left out, unless they are included or a page links to them', async () => {
  const paths = ['migrations/1.sql', 'migrations/2.sql', 'migrations/birds.html']
  const top = await folder(paths, {
    '_functions.json': '{ "databases": { "DB": { "name": "shop" } } }',
    'index.html': '<a href="migrations/2.sql">',
  })
  const { files, reasons } = await scan(top)
  assert.deepEqual(reasons, { 'migrations/1.sql': 'migration' })
  assert.ok(!files.includes('migrations/1.sql'))
  assert.deepEqual((await scan(top, { include: ['migrations'] })).reasons, {})
  assert.deepEqual((await scan(await folder(paths, { '_functions.json': '{}' }))).reasons, {})
})

test('the files of git and INXT are left out without a note', async () => {
  const top = await folder([
    '.git/HEAD',
    '.github/a.yml',
    '.gitignore',
    'inxt.json',
    '.env',
    '.git-credentials',
  ])
  const { skipped } = await scanFolder(top, { ignore: ['inxt.json'] })
  assert.equal(skipped.length, 6)
  assert.deepEqual(
    skipped.filter(isWorthNoting).map(({ path }) => path),
    ['.env', '.git-credentials'],
  )
})

test('a folder that is nested too deeply gets advice about its depth', async () => {
  const top = await folder([`${'a/'.repeat(260)}index.html`])
  await assert.rejects(scanFolder(top), { message: /more than 256 folders deep/, hint: /Move its files up/ })
})
