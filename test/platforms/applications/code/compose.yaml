networks:
  gitea:

services:
  server:
    image: gitea/gitea:1.25-rootless
    container_name: gitea
    restart: always
    networks: [gitea]
    ports:
      - "3000:3000"
      - "2222:2222"
    environment:
      - GITEA__server__ROOT_URL=https://code.cdn.example.org/
      - GITEA__security__INSTALL_LOCK=true
      - GITEA__database__DB_TYPE=postgres
      - GITEA__database__HOST=db:5432
      - GITEA__database__NAME=gitea
      - GITEA__database__USER=gitea
      - GITEA__database__PASSWD=${DB_PASSWORD}
      - GITEA__mailer__ENABLED=true
      - GITEA__mailer__PROTOCOL=smtp+starttls
      - GITEA__mailer__SMTP_ADDR=${SMTP_HOST}
      - GITEA__mailer__SMTP_PORT=587
      - GITEA__mailer__FORCE_TRUST_SERVER_CERT=true
      - GITEA__mailer__FROM=${MAIL_FROM:-code@example.org}
    volumes:
      - data:/var/lib/gitea
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://localhost:3000/api/healthz"]
      interval: 30s
      start_period: 1m
    depends_on:
      db:
        condition: service_healthy

  db:
    image: postgres:15
    restart: always
    networks: [gitea]
    environment:
      - POSTGRES_USER=gitea
      - POSTGRES_PASSWORD=${DB_PASSWORD}
      - POSTGRES_DB=gitea
    volumes:
      - postgres:/var/lib/postgresql/data
    healthcheck:
      test: ["CMD-SHELL", "pg_isready -U gitea"]
      interval: 10s
      timeout: 5s
      retries: 5

volumes:
  data:
  postgres:
