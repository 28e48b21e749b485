// Images of WordPress, MariaDB, Gitea and PostgreSQL, made of the packages on this machine. They take the variables of
// the official images, and start as the same users.

import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { chmod, chown, copyFile, mkdir, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { must } from '../../applications/origins.ts'
import { packImage } from '../../e2e/container-image.ts'
import { giteaProgram } from '../downloads.ts'

interface Image {
  /** Copied with their libraries. */
  readonly programs: readonly string[]
  readonly copies: readonly string[]
  readonly files: Readonly<Record<string, string>>
  readonly user: readonly [name: string, id: number]
  /** The user owns these folders. The first one is the image's volume. */
  readonly folders: readonly [string, ...string[]]
  readonly start: string
  readonly config: object
}

const apacheModules = ['mpm_prefork', 'authz_core', 'dir', 'mime', 'alias']
const phpModules = ['mysqlnd', 'mysqli', 'ctype', 'fileinfo']
const postgres = '/usr/lib/postgresql/15'
const as = (user: string): string => `/usr/bin/setpriv --reuid ${user} --regid ${user} --clear-groups`

const wordpress: Image = {
  programs: [
    '/usr/sbin/apache2',
    '/usr/lib/apache2/modules/libphp8.2.so',
    ...apacheModules.map(name => `/usr/lib/apache2/modules/mod_${name}.so`),
    ...[...phpModules, 'opcache'].map(name => `/usr/lib/php/20220829/${name}.so`),
  ],
  copies: ['/usr/share/wordpress', '/var/lib/wordpress', '/usr/share/zoneinfo', '/etc/mime.types'],
  files: {
    '/etc/apache2/apache2.conf': `${apacheModules
      .map(name => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`)
      .join('\n')}
      LoadModule php_module /usr/lib/apache2/modules/libphp8.2.so
      ServerName localhost
      Listen 80
      User www-data
      Group www-data
      PidFile /tmp/apache2.pid
      ErrorLog /dev/stderr
      CustomLog /dev/stdout "%h %r %>s"
      TypesConfig /etc/mime.types
      DocumentRoot /usr/share/wordpress
      DirectoryIndex index.php
      Alias /wp-content /var/lib/wordpress/wp-content
      AddHandler application/x-httpd-php .php`,
    '/etc/php/8.2/apache2/php.ini': `${phpModules.map(name => `extension=${name}`).join('\n')}
      zend_extension=opcache
      display_errors=off
      log_errors=on`,
    '/etc/wordpress/config-default.php': `<?php
      foreach (['HOST', 'NAME', 'USER', 'PASSWORD'] as $key) define("DB_$key", getenv("WORDPRESS_DB_$key"));
      define('WP_HTTP_BLOCK_EXTERNAL', true);`,
    '/var/lib/wordpress/wp-content/mu-plugins/smtp.php': `<?php
      add_filter('wp_mail_from', fn() => getenv('MAIL_FROM'));
      add_action('phpmailer_init', function ($mailer) {
        $mailer->isSMTP();
        $mailer->Host = getenv('SMTP_HOST');
        $mailer->Port = 587;
        $mailer->SMTPOptions = ['ssl' => ['verify_peer' => false]];
      });`,
  },
  user: ['www-data', 33],
  folders: ['/var/lib/wordpress/wp-content', '/var/lib/wordpress/wp-content/uploads'],
  start: 'exec apache2 -DFOREGROUND',
  config: { ExposedPorts: { '80/tcp': {} }, StopSignal: 'SIGWINCH' },
}

const mariadb: Image = {
  programs: [
    '/usr/sbin/mariadbd',
    ...['mariadb', 'mariadb-install-db', 'my_print_defaults', 'resolveip', 'setpriv'].map(
      name => `/usr/bin/${name}`,
    ),
  ],
  copies: ['/usr/share/mysql'],
  files: {},
  user: ['mysql', 999],
  folders: ['/var/lib/mysql', '/run/mysqld'],
  start: `chown -R mysql:mysql /var/lib/mysql
    options='--datadir=/var/lib/mysql --skip-name-resolve'
    test -d /var/lib/mysql/mysql || ${as('mysql')} mariadb-install-db $options --skip-test-db
    echo "CREATE DATABASE IF NOT EXISTS $MARIADB_DATABASE;
      GRANT ALL ON $MARIADB_DATABASE.* TO $MARIADB_USER IDENTIFIED BY '$MARIADB_PASSWORD';" >/tmp/init.sql
    exec ${as('mysql')} mariadbd $options --init-file=/tmp/init.sql`,
  config: { ExposedPorts: { '3306/tcp': {} } },
}

const gitea: Image = {
  programs: [
    '/usr/bin/git',
    '/usr/bin/git-receive-pack',
    '/usr/bin/git-upload-pack',
    '/usr/bin/env',
    '/usr/bin/bash',
    giteaProgram,
  ],
  copies: [],
  files: {},
  user: ['git', 1000],
  folders: ['/var/lib/gitea', '/etc/gitea'],
  start: `env | sed -n 's/^GITEA__\\([a-z]*\\)__/[\\1]\\n/p' >/etc/gitea/app.ini
    printf '[cron.update_checker]\\nENABLED=false\\n' >>/etc/gitea/app.ini
    exec gitea web --work-path /var/lib/gitea --config /etc/gitea/app.ini`,
  config: { User: '1000:1000', ExposedPorts: { '2222/tcp': {}, '3000/tcp': {} } },
}

const postgresql: Image = {
  programs: [
    '/usr/bin/setpriv',
    ...['postgres', 'initdb', 'pg_isready'].map(name => `${postgres}/bin/${name}`),
    ...['plpgsql', 'dict_snowball'].map(name => `${postgres}/lib/${name}.so`),
  ],
  copies: ['/usr/share/postgresql/15', '/usr/share/zoneinfo'],
  files: {},
  user: ['postgres', 999],
  folders: ['/var/lib/postgresql/data', '/var/run/postgresql'],
  start: `export PGDATA=/var/lib/postgresql/data
    chown -R postgres:postgres $PGDATA
    chmod 700 $PGDATA
    if ! test -s $PGDATA/PG_VERSION; then
      echo "$POSTGRES_PASSWORD" >/tmp/password
      ${as('postgres')} initdb --no-locale -E UTF8 -U "$POSTGRES_USER" --pwfile /tmp/password
      echo "CREATE DATABASE $POSTGRES_DB" | ${as('postgres')} postgres --single postgres
      echo 'host all all all scram-sha-256' >>$PGDATA/pg_hba.conf
    fi
    exec ${as('postgres')} postgres -h '*'`,
  config: { ExposedPorts: { '5432/tcp': {} }, StopSignal: 'SIGINT' },
}

const images = {
  'library/wordpress:6': wordpress,
  'library/mariadb:10.11': mariadb,
  'gitea/gitea:1.25-rootless': gitea,
  'library/postgres:15': postgresql,
}

async function writeRoot(
  root: string,
  { programs, copies, files, user, folders, start }: Image,
): Promise<void> {
  const [name, id] = user
  for (const path of ['bin', 'tmp', 'usr/bin', ...folders]) await mkdir(join(root, path), { recursive: true })
  const { stdout } = spawnSync('ldd', programs, { encoding: 'utf8' })
  const libraries = [...stdout.matchAll(/^\t(?:\S+ => )?(\/\S+)/gm)].map(([, path]) => path!)
  const paths = new Set([...programs, ...libraries, ...copies, '/bin/busybox'])
  if (paths.delete(giteaProgram)) await copyFile(giteaProgram, join(root, 'usr/bin/gitea'))
  await must('cp', ['-rL', '--parents', ...paths, root])
  for (const applet of execFileSync('busybox', ['--list'], { encoding: 'utf8' }).trim().split('\n'))
    if (!existsSync(join(root, 'bin', applet))) await symlink('busybox', join(root, 'bin', applet))
  const all = {
    '/etc/passwd': `root:x:0:0::/:/bin/sh\n${name}:x:${id}:${id}::${folders[0]}:/bin/sh`,
    '/etc/group': `root:x:0:\n${name}:x:${id}:`,
    '/bin/start': `#!/bin/sh -e\n${start}`,
    ...files,
  }
  for (const [path, text] of Object.entries(all)) {
    await mkdir(dirname(join(root, path)), { recursive: true })
    await writeFile(join(root, path), `${text.replace(/^ +/gm, '')}\n`, { mode: 0o755 })
  }
  await chmod(join(root, 'tmp'), 0o1777)
  for (const path of folders) await chown(join(root, path), id, id)
}

/** Puts the images where a pull would put them. `podman` runs that program with the laptop's storage. */
export async function loadImages(folder: string, podman: (words: string) => Promise<unknown>): Promise<void> {
  for (const [tag, image] of Object.entries(images)) {
    const at = (name: string): string => join(folder, image.user[0], name)
    await writeRoot(at('root'), image)
    await packImage(at('root'), at('parts'), at('image.tar'), {
      Env: [`PATH=/usr/sbin:/usr/bin:/bin:${postgres}/bin`],
      Cmd: ['/bin/start'],
      Volumes: { [image.folders[0]]: {} },
      ...image.config,
    })
    await podman(`load -i ${at('image.tar')}`)
    await podman(`tag localhost/web docker.io/${tag}`)
  }
}
