#!/bin/sh
# Installs the libraries of ../ai-libraries.test.ts into a folder. It needs Python 3.11 or later, and npm.
set -eu
mkdir -p "${1:?Usage: install.sh FOLDER}"
cd "$1"

environment() {
  name=$1
  shift
  if command -v uv > /dev/null; then
    uv venv --quiet --allow-existing "$name"
    uv pip install --quiet --python "$name" "$@"
  else
    python3 -m venv "$name"
    "$name/bin/python" -m pip install --quiet "$@"
  fi
}

environment current redis==8.2.1 redisvl==0.30.0 langchain-redis==0.2.6 langchain-core==1.9.8 \
  langgraph-checkpoint-redis==0.5.2 langgraph==1.3.6 litellm==1.116.0 redis-om==1.2.0

# LlamaIndex requires an old redisvl.
environment llamaindex redis==5.3.1 redisvl==0.4.1 llama-index-vector-stores-redis==0.9.0 llama-index-core==0.14.26

mkdir -p node
npm install --silent --ignore-scripts --no-audit --no-fund --save-exact --prefix node \
  redis@4.7.1 redis-om@0.4.7 @langchain/redis@1.1.2 @langchain/core@1.5.7
