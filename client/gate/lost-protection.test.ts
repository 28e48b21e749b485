import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeWhole } from '../../base/io/file.ts'
import { scanFolder } from '../../content/io/scan-folder.ts'
import { prepareFolder } from '../project/folder-request.ts'
import { Project } from '../project/project.ts'
import { inspectFolder } from './inspect-folder.ts'

type Files = Readonly<Record<string, string | object>>

/** Publishes `public`, with --skip-unsupported. */
async function lostBy(files: Files): Promise<string> {
  await using root = await mkdtempDisposable(join(tmpdir(), 'inxt-protection-'))
  for (const [path, content] of Object.entries({
    'public/index.html': '',
    'public/admin/a.html': '',
    ...files,
  }))
    await writeWhole(join(root.path, path), typeof content === 'string' ? content : JSON.stringify(content))
  const folder = join(root.path, 'public')
  const site = await prepareFolder(await Project.around(folder), folder, { skipUnsupported: true })
  const flaws = await inspectFolder(folder, await scanFolder(folder, site), site)
  return flaws.flatMap(({ check, paths }) => (check === 'lost-protection' ? paths : [])).join(' ')
}

const azure = (config: object): Files => ({ 'staticwebapp.config.json': config })
const firebase = (hosting: object): Files => ({ 'firebase.json': { hosting } })
const netlify = (text: string): Files => ({ 'netlify.toml': `build.publish = "public"\n${text}` })
const vercel = (config: object): Files => ({ 'vercel.json': { outputDirectory: 'public', ...config } })
const backups = '<FilesMatch "\\.(bak|sql)$">\n  Require all denied\n</FilesMatch>'

test('protection that edges cannot keep is named, also with --skip-unsupported', async () => {
  const rows: [Files, string][] = [
    [{ 'public/admin/.htaccess': 'AuthType Basic\nRequire valid-user' }, 'admin/.htaccess'],
    [{ 'public/.htaccess': backups, 'public/a.bak': '' }, '.htaccess'],
    [{ 'public/.htaccess': 'RewriteRule ^admin/ - [F,L]' }, '.htaccess'],
    [{ 'public/.htaccess': 'Header set X-Frame-Options DENY' }, '.htaccess'],
    [{ 'public/web.config': '<authorization><deny users="?"/></authorization>' }, 'web.config'],
    [azure({ routes: [{ route: '/admin/*', allowedRoles: ['admin'] }] }), 'staticwebapp.config.json'],
    [azure({ routes: [{ route: '/admin/*', statusCode: 404 }] }), 'staticwebapp.config.json'],
    [azure({ networking: { allowedIpRanges: ['10.0.0.0/8'] } }), 'staticwebapp.config.json'],
    [firebase({ ignore: ['admin/**'] }), 'firebase.json'],
    [firebase({ redirects: [{ source: '/admin/:rest*', destination: '/' }] }), 'firebase.json'],
    [{ ...netlify(''), 'netlify/edge-functions/guard.ts': '' }, 'edge-functions/guard.ts'],
    [{ ...netlify(''), 'public/_redirects': '/admin/* /admin/:splat 200! Role=admin' }, 'redirects/admin'],
    [{ ...netlify(''), 'public/_headers': '/*\n  Basic-Auth: a:b' }, 'Basic-Auth'],
    [netlify('[[redirects]]\nfrom="/a"\nto="/b"\nconditions={Role=["admin"]}'), 'redirects.conditions'],
    [{ ...vercel({}), 'middleware.ts': '' }, 'middleware.ts'],
    [
      vercel({ redirects: [{ source: '/a', destination: '/b', missing: [{ key: 'a' }] }] }),
      'redirects.missing',
    ],
    [{ 'vercel.mjs': 'export const config = {}' }, 'vercel.mjs'],
    [{ 'cloudflare.config.ts': '' }, 'cloudflare.config.ts'],
    [{ ...netlify(''), 'vercel.toml': '[[redirects]]\nsource = "/admin/:path*"' }, 'vercel.toml'],
    [{ ...netlify(''), ...vercel({ redirects: [{ source: '/admin/(.*)' }] }) }, 'vercel.json'],
    [{ ...vercel({}), 'now.json': { redirects: [{ source: '/admin/(.*)' }] } }, 'now.json'],
  ]
  for (const [files, name] of rows) assert.equal(await lostBy(files), name, JSON.stringify(files))
})

test('rules that withhold nothing are no reason to stop', async () => {
  const rows: Files[] = [
    {
      'public/.htaccess': `${backups}\n# Require valid-user\nRewriteRule "(^|/)\\." - [F]\nRequire all granted`,
    },
    { 'public/.htaccess': 'Order allow,deny\nAllow from all\nRewriteRule . /index.html [L]' },
    {
      'public/.htaccess': 'Header set X-Frame-Options DENY',
      'public/_headers': '/*\n  X-Frame-Options: DENY',
    },
    azure({
      routes: [{ route: '/*', allowedRoles: ['anonymous'] }],
      responseOverrides: { 404: { statusCode: 404 } },
    }),
    firebase({ ignore: ['firebase.json', '**/.*', '**/node_modules/**'], redirects: [{ source: '/old' }] }),
    { ...netlify(''), 'netlify/functions/old.js': 'exports.handler = () => {}' },
    { ...netlify(''), 'public/_redirects': '/ /de 302 Language=de' },
    {
      ...netlify(''),
      ...vercel({ redirects: [{ source: '/old/(.*)' }], headers: [{ source: '/admin/(.*)' }] }),
    },
  ]
  for (const files of rows) assert.equal(await lostBy(files), '', JSON.stringify(files))
})
