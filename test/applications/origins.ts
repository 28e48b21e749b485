// The origins: Debian's WordPress and Django behind an nginx that enforces HTTPS, a video, a chat and a gRPC service.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cp, mkdir, stat, writeFile } from 'node:fs/promises'
import { connect, type NetConnectOpts } from 'node:net'
import { join } from 'node:path'
import { outputOf, ran, until } from '../harness/processes.ts'

/** Starts a program that runs until the tests have ended. */
export type Start = (name: string, program: string, words: readonly string[]) => void

export const password = 'correct horse battery'
export const python = '/usr/bin/python3'
export const streamsPath = join(import.meta.dirname, 'streams.py')
export const webOrigin = 'https://127.0.0.1:9443'
const videoBytesMin = 500_000_000

export async function must(program: string, words: readonly string[]): Promise<string> {
  return outputOf(await ran(program, words), program)
}

/** The process must have a mount namespace of its own, because WordPress reads its settings from /etc. */
export async function startOrigins(folder: string, start: Start): Promise<void> {
  start('streams', python, [streamsPath])
  await Promise.all([startWordPress(folder, start), startDjango(folder, start), makeVideo(folder)])
  await startNginx(folder, start)
  for (const port of [9001, 9002]) await listens({ host: '127.0.0.1', port })
}

function listens(at: NetConnectOpts): Promise<unknown> {
  return until(`a server at ${JSON.stringify(at)}`, 120_000, () => once(connect(at).end(), 'connect'))
}

async function startWordPress(folder: string, start: Start): Promise<void> {
  const at = (name: string): string => join(folder, name)
  const database = ['--no-defaults', `--datadir=${at('mariadb')}`, '--user=root']
  await must('mariadb-install-db', database)
  const open = [`--socket=${at('mariadb.sock')}`, '--skip-networking', '--skip-grant-tables']
  start('mariadb', '/usr/sbin/mariadbd', [...database, ...open])
  await cp('/var/lib/wordpress/wp-content', at('wp-content'), { recursive: true })
  await mkdir(at('etc'))
  const settings = {
    DB_NAME: 'test',
    DB_PASSWORD: '',
    DB_HOST: `localhost:${at('mariadb.sock')}`,
    WP_CONTENT_DIR: at('wp-content'),
  }
  const lines = Object.entries(settings).map(([name, value]) => `define('${name}', '${value}');`)
  await writeFile(at('etc/config-blog.inxt.php'), `<?php ${lines.join('\n')}`)
  await must('mount', ['--bind', at('etc'), '/etc/wordpress'])
  const pool = ['[www]', 'user = root', `listen = ${at('php.sock')}`, 'pm = static', 'pm.max_children = 4']
  await writeFile(at('php.conf'), ['[global]', `error_log = ${at('php-fpm.log')}`, ...pool].join('\n'))
  start('php', '/usr/sbin/php-fpm8.2', ['--nodaemonize', '--allow-to-run-as-root', '-y', at('php.conf')])
  for (const name of ['mariadb.sock', 'php.sock']) await listens({ path: at(name) })
}

async function startDjango(folder: string, start: Start): Promise<void> {
  const inPython = [`FOLDER=${folder}`, python, '-B']
  await must('env', [...inPython, join(import.meta.dirname, 'django_site.py'), password])
  const path = join(folder, 'django.sock')
  const server = ['--bind', `unix:${path}`, '--chdir', import.meta.dirname, 'django_site']
  start('django', 'env', [...inPython, '-m', 'gunicorn', ...server])
  await listens({ path })
}

/** The index of the file is at its end, so a player must seek before it can show anything. */
async function makeVideo(folder: string): Promise<void> {
  const [clip, video] = [join(folder, 'clip.mp4'), join(folder, 'www', 'film.mp4')]
  await mkdir(join(folder, 'www'))
  await writeFile(join(folder, 'www', 'index.html'), '<!doctype html><video src="film.mp4" muted></video>')
  const noise = ['-f', 'lavfi', '-i', 'testsrc=size=640x360:duration=2,noise=alls=40:allf=t']
  await must('ffmpeg', [...noise, '-preset', 'ultrafast', '-pix_fmt', 'yuv420p', '-b:v', '8M', clip])
  const loops = Math.ceil(videoBytesMin / (await stat(clip)).size)
  await must('ffmpeg', ['-stream_loop', `${loops}`, '-i', clip, '-c', 'copy', video])
  assert.ok((await stat(video)).size >= videoBytesMin)
}

async function startNginx(folder: string, start: Start): Promise<void> {
  const key = ['-newkey', 'rsa:2048', '-nodes', '-keyout', join(folder, 'origin.key')]
  const names = ['-subj', '/CN=origin.example', '-addext', 'subjectAltName=DNS:origin.example']
  await must('openssl', ['req', '-x509', ...key, ...names, '-out', join(folder, 'origin.pem')])
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    one => `${one}_temp_path ${one};`,
  )
  const server = 'server { listen 127.0.0.1:9443 ssl; server_name'
  const config = `daemon off; user root; pid nginx.pid; events {}
    http {
      include /etc/nginx/mime.types; ${temporary.join(' ')} client_max_body_size 100m;
      ssl_certificate origin.pem; ssl_certificate_key origin.key;
      log_format sent '$body_bytes_sent $host $request_uri'; access_log requests.log sent;
      ${server} blog.inxt; root /usr/share/wordpress; index index.php;
        location / { try_files $uri $uri/ /index.php?$args; }
        location /wp-content/ { root ${folder}; }
        location ~ \\.php$ { include /etc/nginx/fastcgi.conf; fastcgi_pass unix:${folder}/php.sock; }
      }
      ${server} django.inxt;
        location / { include /etc/nginx/proxy_params; proxy_pass http://unix:${folder}/django.sock; }
        location /static/ { root /usr/lib/python3/dist-packages/django/contrib/admin; }
        location /media/ { root ${folder}; }
      }
      ${server} video.inxt; root ${folder}/www; expires 1h; }
    }`
  await writeFile(join(folder, 'nginx.conf'), config)
  start('nginx', '/usr/sbin/nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'])
  await listens({ host: '127.0.0.1', port: 9443 })
}
