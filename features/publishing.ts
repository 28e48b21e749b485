// What surrounds a publication (client/publish/prepared-site.ts).

export { withMigrations } from './stores/client/sql/migrate-first.ts'
