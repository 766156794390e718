"""Writes stored.i8 and asked.i8 from pairs.tsv, for question-pairs.test.ts, which needs neither Python nor the model:

    python3 -m venv /tmp/embed && /tmp/embed/bin/pip install huggingface_hub==2.8.0 numpy==2.4.6 onnxruntime==1.32.0 tokenizers==0.23.3
    /tmp/embed/bin/python embed.py

384 numbers of 8 bits for the first question of each line, and for the second. Each embedding is stretched to use all 8 bits: its
length says nothing.
"""

from pathlib import Path

import numpy
from huggingface_hub import hf_hub_download
from onnxruntime import InferenceSession
from tokenizers import Tokenizer

# sentence-transformers/all-MiniLM-L6-v2, as ONNX.
MODEL = "Xenova/all-MiniLM-L6-v2"
HERE = Path(__file__).parent

tokenizer = Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json"))
session = InferenceSession(hf_hub_download(MODEL, "onnx/model.onnx"))


def embed(question: str) -> numpy.ndarray:
    tokens = tokenizer.encode(question)
    inputs = {"input_ids": tokens.ids, "attention_mask": tokens.attention_mask, "token_type_ids": tokens.type_ids}
    (states,) = session.run(["last_hidden_state"], {name: numpy.array([ids]) for name, ids in inputs.items()})
    mean = numpy.average(states[0], axis=0, weights=tokens.attention_mask)
    return numpy.round(mean / abs(mean).max() * 127).astype(numpy.int8)


pairs = [line.split("\t") for line in (HERE / "pairs.tsv").read_text(encoding="utf-8").splitlines()]
for column, name in [(1, "stored.i8"), (2, "asked.i8")]:
    (HERE / name).write_bytes(b"".join(embed(pair[column]).tobytes() for pair in pairs))
