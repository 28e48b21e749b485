services:
  wordpress:
    image: wordpress:6
    restart: unless-stopped
    ports:
      - "8080:80"
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD: ${DB_PASSWORD}
      SMTP_HOST: ${SMTP_HOST}
      MAIL_FROM: ${MAIL_FROM:-blog@example.org}
    volumes:
      - content:/var/lib/wordpress/wp-content
    depends_on:
      db:
        condition: service_healthy

  db:
    image: mariadb:10.11
    restart: unless-stopped
    environment:
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD: ${DB_PASSWORD}
    volumes:
      - db:/var/lib/mysql
    healthcheck:
      test: mariadb -h 127.0.0.1 -u $$MARIADB_USER -p$$MARIADB_PASSWORD -e 'select 1'
      interval: 10s
      timeout: 5s
      retries: 5
      start_period: 30s

volumes:
  content:
  db:
