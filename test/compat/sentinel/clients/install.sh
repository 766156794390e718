#!/bin/sh
# Installs the clients of ../other-languages.test.ts, ../first-reads.test.ts and ../../shards/clients.test.ts into a folder. It needs Python, Go, a JDK and Maven.
set -eu
sources=$(cd "$(dirname "$0")" && pwd)
mkdir -p "${1:?Usage: install.sh FOLDER}"
cd "$1"

python3 -m pip install --quiet --no-compile --upgrade --target python celery==5.7.0 kombu==5.7.0 redis==8.2.1

cp "$sources/jobs.go" .
[ -f go.mod ] || go mod init jobs
go get github.com/redis/go-redis/v9@v9.24.1
go build -o go-jobs jobs.go
cp "$sources/../../shards/clients/cluster.go" .
go build -o go-cluster cluster.go

cat > pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>test</groupId><artifactId>jobs</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId><version>6.2.0</version></dependency>
  </dependencies>
</project>
POM
mvn --quiet dependency:copy-dependencies -DoutputDirectory=jars
javac -cp 'jars/*' -d . "$sources/Jobs.java" "$sources/../../shards/clients/Cluster.java"
