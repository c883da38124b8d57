// All of libsedge but the serializers for msgpack and JSON, which need their libraries: client/serializer_msgpack.h and
// client/serializer_json.h.
#pragma once

#if __cplusplus < 202002L
#error "libsedge needs C++20: compile with -std=c++20"
#endif

#include "client/admin.h"
#include "client/consumer.h"
#include "client/group_consumer.h"
#include "client/group_worker.h"
#include "client/key_values.h"
#include "client/producer.h"
#include "client/serializer.h"
